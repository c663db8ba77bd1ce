import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { readAheadBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { featureSource } from './feature-source.ts';
import { aMachine, early, positionOf, refs } from './testing/two-boundaries.ts';

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);
const onGpu = { blocksAhead: 3, positionOf };
const never = () => new Promise<never>(() => {});

for (const stage of ['atEarly', 'atPixels'] as const) {
  test(`a GPU trainer loads four batches at once, while a CPU trainer loads one (cache level: ${stage})`, async (context) => {
    const { aTrainer } = await aMachine(context);
    for (const [setup, expected] of [
      [onGpu, 4],
      [{}, 1],
    ] as const) {
      const loadBlock = context.mock.fn(never);
      void featureSource({ ...aTrainer({ ...setup, diskBytes: 0 })[stage].options, loadBlock }).fill(
        refs(...range(40)),
      );
      while (loadBlock.mock.callCount() === 0) await turn();
      await turn();
      assert.equal(loadBlock.mock.callCount(), expected);
    }
  });

  test(`a trainer gets the same features from the same reads with and without prefetching (cache level: ${stage})`, async (context) => {
    const { aTrainer } = await aMachine(context);
    const [gpu, cpu] = [aTrainer({ ...onGpu, diskBytes: 0, bad: 5 }), aTrainer({ diskBytes: 0, bad: 5 })];
    assert.deepEqual(await gpu[stage].epoch(...range(30)), await cpu[stage].epoch(...range(30)));
    assert.deepEqual(gpu.loaded, cpu.loaded);
  });
}

test("the next step's samples are prefetched even if the current step's features are all on disk", async (context) => {
  const { atEarly, loaded } = (await aMachine(context)).aTrainer({ ...onGpu, memoryBytes: 0 });
  await atEarly.fill(9);
  await atEarly.source.prepare(refs(9), () => refs(...range(8)));
  assert.deepEqual(loaded, ['9', '0,1,2,3', '4,5,6,7']);
  await atEarly.source.prepare(refs(...range(8)));
  assert.equal(loaded.length, 3);
});

test('features prefetched for the next step are not read from disk again', async (context) => {
  const { atEarly, disk, counts } = (await aMachine(context)).aTrainer({ ...onGpu, memoryBytes: 0 });
  const { source } = atEarly;
  await atEarly.fill(...range(8));
  const { mock } = context.mock.method(disk, 'read');
  const reads = () => mock.calls.map((call) => call.arguments[1].map(Number).join());
  await source.prepare(refs(0, 1), () => refs(2, 3));
  assert.deepEqual(reads(), ['0,1,2,3']);
  await source.prepare(refs(3, 4));
  assert.deepEqual(reads(), ['0,1,2,3', '4']);
  assert.deepEqual([...source.rows(refs(3, 4), 2).features], [26, 28]);
  assert.deepEqual([counts.diskHits, counts.memoryHits], [4, 0]);
});

test('a corrupt cache entry in a prefetched batch is recomputed from its sample', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, atLate, loaded } = aTrainer({ ...onGpu, memoryBytes: 0 });
  await atEarly.fill(...range(8));
  await damage(early, 1);
  assert.deepEqual(
    await atLate.epoch(...range(8)),
    range(8).map((index) => 2 * (index + 10) + 0.5),
  );
  assert.deepEqual(loaded.slice(2), ['7']);
});

test('the queue reads as many cached rows ahead as its byte limit allows', async (context) => {
  const { atEarly, store } = (await aMachine(context)).aTrainer(onGpu);
  context.mock.method(store, 'tierOf', () => 'shared');
  const { mock } = context.mock.method(store, 'read', never);
  const source = featureSource({ ...atEarly.options, level: { ...early, rowBytes: readAheadBytes.gpu / 20 } });
  void source.prepare(refs(100), (count) => refs(...range(count)));
  assert.deepEqual(mock.calls.flatMap((call) => call.arguments[1]).slice(0, 20), refs(100, ...range(19)));
  assert.ok(mock.callCount() <= 21);
});

test('the disk, the shared store and the decoders all start before any of them has answered', async (context) => {
  const { aTrainer } = await aMachine(context);
  const apart = { ...onGpu, check: 'job', memoryBytes: 0, sharedRoot: await temporaryFolder(context) };
  await aTrainer({ ...apart, sharedRoot: '' }).atEarly.fill(0);
  await aTrainer({ ...apart, diskBytes: 0 }).atEarly.fill(1);
  const { atEarly, store, loaded } = aTrainer(apart);
  for (const tier of store.tiers) await tier.scan(early);
  const reads = store.tiers.map((tier) => context.mock.method(tier, 'read', never).mock);
  void atEarly.source.prepare(refs(0), () => refs(1, 2));
  assert.deepEqual([reads.map((read) => read.callCount()), loaded], [[1, 1], ['2']]);
});

test('a joining trainer neither waits for the shared store nor computes ahead', async (context) => {
  const { aTrainer } = await aMachine(context);
  const apart = { check: 'job', diskBytes: 0, sharedRoot: await temporaryFolder(context) };
  await aTrainer(apart).atEarly.fill(...range(8));
  const { atEarly, store, loaded } = aTrainer(apart);
  const { mock } = context.mock.method(store, 'copySome', never);
  await atEarly.source.fill(refs(...range(16)), 'joining');
  assert.deepEqual([loaded, mock.callCount()], [[], 1]);
});

test('steps get the right rows with any cache, even if they do not come as announced', async (context) => {
  const { aTrainer } = await aMachine(context);
  const step = fc.record({ indices: fc.array(fc.nat(30), { maxLength: 6 }), isSkipped: fc.boolean() });
  const setup = fc.record({ memoryBytes: fc.nat(60), diskBytes: fc.nat(900), isOnGpu: fc.boolean() });
  const property = fc.asyncProperty(fc.array(step, { maxLength: 12 }), setup, async (steps, { isOnGpu, ...sizes }) => {
    const { atEarly, atLate } = aTrainer({ ...sizes, ...(isOnGpu && onGpu), root: await temporaryFolder(context) });
    await atEarly.fill(1, 2, 3, 4, 5);
    await atLate.fill(4, 5, 6, 7, 8, 9, 10, 11, 12);
    for (const [i, { indices, isSkipped }] of steps.entries()) {
      if (isSkipped) continue;
      await atLate.source.prepare(refs(...indices), () => refs(...steps.slice(i + 1).flatMap((one) => one.indices)));
      const { features } = atLate.source.rows(refs(...indices), indices.length);
      assert.deepEqual(
        [...features],
        indices.map((index) => 2 * (index + 10) + 0.5),
      );
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});
