import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import type { StoreFit } from './store-fit.ts';
import { aMachine, early, late, positionOf, refs } from './testing/two-boundaries.ts';

test('feature computation starts from the deepest layer whose output is cached', async (context) => {
  const { atEarly, atLate, loaded, counts } = (await aMachine(context)).aTrainer({ bad: 1 });
  await atEarly.fill(0, 1, 2);
  assert.deepEqual(await atLate.epoch(5, 0, 1, 4, 2, 3), [30.5, 20.5, null, 28.5, 24.5, 26.5]);
  assert.deepEqual(await atEarly.epoch(3, 4, 5), [26, 28, 30]);
  assert.deepEqual(loaded, ['0,1,2', '3,4,5']);
  assert.deepEqual(Object.fromEntries(counts.computed), { pixels: 5, early: 2 });
});

test('only samples that run through all frozen layers count toward the speed of the model', async (context) => {
  const { atPixels, atEarly, atLate, board } = (await aMachine(context)).aTrainer();
  await atPixels.fill(0, 1, 2);
  await atEarly.fill(0, 1);
  await atLate.fill(0, 1, 2);
  assert.deepEqual([board.get('prepared'), board.get('computed')], [8, 3]);
});

test("a sample's file is not prefetched if an intermediate layer's output for that sample is cached", async (context) => {
  const { atEarly, atLate, loaded } = (await aMachine(context)).aTrainer();
  await atEarly.fill(0, 1);
  await atLate.source.prepare(refs(5), () => refs(0, 6, 1));
  assert.deepEqual(loaded, ['0,1', '5,6']);
});

test('a corrupt cache entry is recomputed and counts as a miss', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, loaded, counts } = aTrainer({ memoryBytes: 0 });
  await atEarly.fill(0, 1, 2);
  await damage(early, 2);
  assert.deepEqual(await atEarly.epoch(0, 1, 2), [20, 22, 24]);
  assert.deepEqual(loaded, ['0,1,2', '1']);
  assert.deepEqual([counts.memoryHits, counts.diskHits, counts.misses, counts.corrupt], [0, 2, 1, 1]);
});

test('one corrupt cache entry causes only that sample to be decoded again', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, atLate, loaded, counts } = aTrainer({ memoryBytes: 0 });
  await atEarly.fill(0, 1, 2);
  await damage(early, 2);
  await atLate.fill(0, 1, 2);
  assert.deepEqual(loaded, ['0,1,2', '1']);
  assert.deepEqual(await atLate.epoch(0, 1, 2), [20.5, 22.5, 24.5]);
  assert.deepEqual(Object.fromEntries(counts.computed), { pixels: 4, early: 2 });
});

test('a corrupt cache entry is recomputed with identical values, even if results depend on batch position', async (context) => {
  const { aTrainer, damage } = await aMachine(context);
  const { atEarly, atLate, loaded } = aTrainer({ memoryBytes: 0, positionOf, drift: (place) => place / 16 });
  const all = [0, 1, 2, 3, 4, 5, 6, 7];
  await atEarly.fill(...all);
  await damage(early, 4);
  assert.deepEqual(await atLate.epoch(...all), [20.5, 22.625, 24.75, 26.875, 28.5, 30.625, 32.75, 34.875]);
  assert.deepEqual(loaded, ['0,1,2,3', '4,5,6,7', '4']);
});

test('a stage without frozen layers decodes each sample once and caches the pixels', async (context) => {
  const { atPixels, loaded, board, counts } = (await aMachine(context)).aTrainer({ bad: 4 });
  await atPixels.fill(0, 1, 2, 3, 4, 5);
  assert.deepEqual([board.get('done'), board.get('total')], [6, 6]);
  assert.deepEqual(await atPixels.epoch(5, 4, 0), [15, null, 10]);
  assert.deepEqual(loaded, ['0,1,2,3', '4,5']);
  assert.deepEqual([counts.decoded, counts.inputHits, counts.misses, counts.computed.size], [6, 3, 0, 0]);
});

test('images that do not fit in the pixel cache are decoded on demand in the requested order', async (context) => {
  const said: StoreFit[] = [];
  const small = { memoryBytes: 2, diskBytes: 0, onFull: (fit: StoreFit) => said.push(fit) };
  const { atPixels, loaded } = (await aMachine(context)).aTrainer(small);
  await atPixels.fill(0, 1, 2);
  assert.deepEqual(await atPixels.epoch(3, 1, 2, 0), [13, 11, 12, 10]);
  assert.deepEqual(loaded, ['0,1', '3,2']);
  assert.deepEqual(said, [{ what: 'pixels', cached: 2, wanted: 3, cachedBytes: 2, wantedBytes: 3, disk: 'none' }]);
});

const ten = [...Array(10).keys()];
const superseded = async (): Promise<void> => assert.fail('superseded');

for (const stage of ['atEarly', 'atPixels'] as const) {
  test(`filling the cache tells the data loader which samples to prefetch next (cache level: ${stage})`, async (context) => {
    const trainer = (await aMachine(context)).aTrainer();
    await trainer[stage].fill(...ten, 10, 11);
    assert.deepEqual(trainer.announced, ['4,5,6,7,8,9,10,11', '8,9,10,11', '']);
  });

  test(`a canceled cache fill stops after its current batch and keeps its results (cache level: ${stage})`, async (context) => {
    const sharedRoot = await temporaryFolder(context);
    const trainer = (await aMachine(context)).aTrainer({ sharedRoot, checkCanceled: superseded });
    await assert.rejects(trainer[stage].fill(...ten), /superseded/);
    assert.deepEqual([trainer.board.get('done'), trainer.board.get('total')], [4, 10]);
    await trainer.store.flush();
    assert.ok(Number(trainer.store.tiers[1]?.bytesWritten) > 0);
  });

  test(`filling the cache pauses while the shared cache applies backpressure (cache level: ${stage})`, async (context) => {
    const trainer = (await aMachine(context)).aTrainer({ sharedRoot: await temporaryFolder(context) });
    const { mock } = context.mock.method(
      trainer.store.tiers[1] ?? assert.fail(),
      'throttle',
      () => new Promise(() => {}),
    );
    void trainer[stage].fill(...ten);
    for (let turns = 0; turns < 20; turns += Math.sign(mock.callCount())) await turn();
    assert.deepEqual(trainer.loaded.slice(2), []);
  });
}

test('a trainer preloads features from the shared cache into its memory cache', async (context) => {
  const { aTrainer } = await aMachine(context);
  const apart = { diskBytes: 0, sharedRoot: await temporaryFolder(context) };
  await aTrainer(apart).atEarly.fill(...ten);
  const { atEarly, store, loaded } = aTrainer(apart);
  await atEarly.source.fill(refs(...ten), 'training');
  assert.deepEqual([loaded, store.memory.bytes], [['0,1,2,3'], 10 * early.rowBytes]);
});

for (const [where, circumstances, expected] of [
  ['memory and disk caches', { memoryBytes: 8 }, { memoryHits: 2, diskHits: 3, misses: 0 }],
  ['only a memory cache', { memoryBytes: 8, diskBytes: 0 }, { memoryHits: 2, diskHits: 0, misses: 3 }],
  [
    'no cache space and fixed positions',
    { memoryBytes: 0, diskBytes: 0, positionOf },
    { memoryHits: 0, diskHits: 0, misses: 5 },
  ],
] as const) {
  test(`with ${where}, each lookup counts as exactly one memory hit, disk hit or miss`, async (context) => {
    const { atEarly, counts } = (await aMachine(context)).aTrainer(circumstances);
    assert.deepEqual(await atEarly.epoch(0, 1, 2, 3, 4), [20, 22, 24, 26, 28]);
    const { memoryHits, diskHits, misses } = counts;
    assert.deepEqual({ memoryHits, diskHits, misses }, expected);
  });
}

test("computing a sample's features for the first time does not count as a cache miss", async (context) => {
  const { atEarly, store, loaded, counts } = (await aMachine(context)).aTrainer();
  await store.reserve([{ level: early, refs: refs(0, 1) }], [], 'reading');
  for (let step = 0; step < 2; step++) await atEarly.source.prepare(refs(0, 1));
  assert.deepEqual([loaded, counts.memoryHits, counts.misses], [['0,1'], 2, 0]);
});

test('the feature cache records compute time separately from read time', async (context) => {
  const { aTrainer, clock } = await aMachine(context);
  const { atEarly, atLate, disk, counts } = aTrainer({ memoryBytes: 0, writer: 'this' });
  const { read } = disk.store;
  disk.store.read = (level, wanted) => {
    clock.milliseconds += 1000;
    return read(level, wanted);
  };
  await atEarly.fill(0, 1, 2, 3);
  await atEarly.source.prepare(refs(0, 1, 2));
  await atLate.fill(0, 1);
  const never = { seconds: 0, rows: 0 };
  assert.deepEqual(Object.fromEntries(counts.costs), {
    [early.key]: { fromInput: { seconds: 8, rows: 4 }, fromCached: never, readSeconds: 1, served: 3, filled: 4 },
    [late.key]: { fromInput: never, fromCached: { seconds: 1, rows: 2 }, readSeconds: 0, served: 0, filled: 2 },
  });
  const next = aTrainer({ writer: 'this' });
  await next.atEarly.fill(0);
  assert.deepEqual(next.counts.costs.get(early.key)?.fromInput, { seconds: 8 / 4, rows: 1 });
});

for (const isCached of [true, false]) {
  test(`after samples have recovered, a bad row that was ${isCached ? 'cached' : 'read ahead'} is read again`, async (context) => {
    const { atEarly, store, loaded } = (await aMachine(context)).aTrainer({ bad: 5 });
    await (isCached ? atEarly.epoch(4, 5) : atEarly.source.prepare(refs(4), () => refs(5, 6, 7)));
    store.memory.dropBadRows();
    await atEarly.source.prepare(refs(5));
    assert.deepEqual(loaded, [isCached ? '4,5' : '4,5,6,7', '5']);
  });
}
