import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { prefetchBytesMax } from '@thaw/common/modalities/loader-layout.ts';
import { blockFeed } from './block-feed.ts';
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

test("the next step's samples are prefetched even if the current step's features are all cached", async (context) => {
  const { atEarly, loaded } = (await aMachine(context)).aTrainer(onGpu);
  await atEarly.fill(9);
  await atEarly.source.prepare(refs(9), refs(...range(8)));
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
  await source.prepare(refs(0, 1), refs(2, 3));
  assert.deepEqual(reads(), ['0,1', '2,3']);
  await source.prepare(refs(3, 4));
  assert.deepEqual(reads(), ['0,1', '2,3', '4']);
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

test('fewer batches are prefetched if their cached features are large', async (context) => {
  const { atEarly, store } = (await aMachine(context)).aTrainer(onGpu);
  const { mock } = context.mock.method(store, 'read', never);
  const route = { from: { ...early, rowBytes: prefetchBytesMax / 8 }, passes: [], start: () => () => [] };
  blockFeed(atEarly.options).prefetch(
    range(9).map((index) => ({ route, refs: refs(index) })),
    0,
  );
  assert.equal(mock.callCount(), 2);
});
