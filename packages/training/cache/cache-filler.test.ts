import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { packBytes } from '@thaw/common/features/pack.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aMachine, early, late, positionOf, refs, type TrainerSetup } from './testing/two-boundaries.ts';

const range = (from: number, to: number) => refs(...Array.from({ length: to - from }, (_, i) => from + i));
/** The size of a folder with one level that has room for this many rows. */
const roomFor = (rows: number): number => rows * packBytes(early, 1) + 45;

/** Returns a function that starts a trainer of one job on a new host. */
async function aCluster(context: TestContext, sharedBytes = 1e6) {
  const [{ aTrainer }, sharedRoot] = [await aMachine(context), await temporaryFolder(context)];
  return async (setup: TrainerSetup = {}) =>
    aTrainer({ check: 'job', sharedRoot, sharedBytes, root: await temporaryFolder(context), ...setup });
}

test('feature extraction writes only to the shared cache, from which other hosts read the features', async (context) => {
  const onHost = await aCluster(context);
  const [first, second] = [await onHost(), await onHost({ memoryBytes: 0 })];
  await first.atLate.source.beginSharing(range(0, 8));
  await first.atLate.source.share(range(0, 8), []);
  await first.store.flush();
  assert.deepEqual([first.store.memory.bytes, first.disk.bytesWritten], [0, 0]);
  await second.atLate.source.fill(range(0, 4), 'training');
  const tiers = [late, early].flatMap((level) => refs(3, 4).map((ref) => second.store.tierOf(level, ref)));
  assert.deepEqual(tiers, ['disk', 'shared', 'shared', 'shared']);
  assert.deepEqual([await second.atLate.epoch(3, 4), second.loaded], [[26.5, 28.5], []]);
  assert.deepEqual([second.counts.diskHits, second.counts.sharedHits], [1, 1]);
});

for (const [engine, setup] of [
  ['CPU', {}],
  ['GPU', { positionOf, blocksAhead: 3 }],
] as const) {
  test(`feature extraction on a ${engine} runs full batches even if samples are assigned a few at a time`, async (context) => {
    const { atEarly, loaded } = await (await aCluster(context))(setup);
    await atEarly.source.beginSharing(range(0, 15));
    for (let at = 0; at < 15; at += 3)
      await atEarly.source.share(range(at, at + 3), range(at + 3, Math.min(15, at + 9)));
    assert.deepEqual(loaded, ['0,1,2,3', '4,5,6,7', '8,9,10,11', '12,13,14']);
    assert.equal(atEarly.source.countUnshared(range(0, 15)), 0);
  });
}

test("a trainer that takes over a lost trainer's feature extraction skips the features already stored", async (context) => {
  const onHost = await aCluster(context);
  const [lost, next] = [await onHost(), await onHost()];
  for (const { atEarly } of [lost, next]) await atEarly.source.beginSharing(range(0, 8));
  await lost.atEarly.source.share(range(0, 4), []);
  await lost.store.flush();
  await next.atEarly.source.share(range(0, 8), []);
  assert.deepEqual(next.loaded, ['4,5,6,7']);
});

test('a trainer copies features from its disk cache to the shared cache instead of recomputing them', async (context) => {
  const [onHost, root] = [await aCluster(context), await temporaryFolder(context)];
  await (await onHost({ root, sharedRoot: '' })).atEarly.fill(0, 1);
  const { atEarly, loaded } = await onHost({ root });
  await atEarly.source.beginSharing(range(0, 3));
  await atEarly.source.share(range(0, 3), []);
  assert.deepEqual([loaded, atEarly.source.countUnshared(range(0, 3))], [['2'], 0]);
});

test('feature extraction skips samples whose features do not fit in the shared cache', async (context) => {
  const { atEarly, loaded } = await (await aCluster(context, roomFor(3)))();
  await atEarly.source.beginSharing(range(0, 8));
  await atEarly.source.share(range(0, 8), []);
  assert.deepEqual(loaded, ['0,1,2']);
});

test("features that do not fit in the shared cache go to the trainer's disk", async (context) => {
  const { atEarly, store } = await (await aCluster(context, roomFor(2)))({ memoryBytes: 0, diskBytes: roomFor(2) });
  await atEarly.source.fill(range(0, 5), 'training');
  assert.deepEqual(
    range(0, 5).map((ref) => store.tierOf(early, ref)),
    ['shared', 'shared', 'disk', 'disk', null],
  );
});

test('a full disk cache evicts the features of shards that the trainer no longer owns', async (context) => {
  const { atEarly, store } = await (await aCluster(context))({ memoryBytes: 0, diskBytes: roomFor(4) });
  await atEarly.source.fill(range(0, 4), 'training');
  await atEarly.source.fill(range(4, 8), 'training');
  assert.deepEqual(
    refs(0, 4, 7).map((ref) => store.tierOf(early, ref)),
    ['shared', 'disk', 'disk'],
  );
});

test('filling the cache skips features that another trainer stores in the meantime', async (context) => {
  const onHost = await aCluster(context);
  const other = await onHost();
  const { atEarly, loaded } = await onHost({ checkCanceled: () => other.atEarly.source.fill(range(8, 16)) });
  await atEarly.source.fill(range(0, 16), 'training');
  assert.deepEqual(loaded, ['0,1,2,3', '4,5,6,7']);
});

test("a missing early-layer output is added to the shared cache even if a deeper layer's output is cached", async (context) => {
  const onHost = await aCluster(context);
  await (await onHost()).atLateOnly.fill(0, 1, 2);
  const { atLate, store } = await onHost();
  await atLate.source.beginSharing(range(0, 3));
  assert.equal(atLate.source.countUnshared(range(0, 3)), 3);
  await atLate.source.share(range(0, 3), []);
  assert.deepEqual(new Set(range(0, 3).map((ref) => store.tierOf(early, ref))), new Set(['shared']));
});

for (const [rows, room] of [
  [8, 'job'],
  [7, 'stage'],
  [3, 'none'],
] as const) {
  test(`the shared cache reports whether a whole job, one stage or nothing fits (capacity ${rows}: "${room}")`, async (context) => {
    const { atLate, store } = await (await aCluster(context, roomFor(rows)))();
    await atLate.source.beginSharing(range(0, 4));
    assert.equal(store.sharedRoom, room);
  });
}

test('disk space reserved for training features is not used to cache evaluation features', async (context) => {
  const { atEarly, store } = await (await aCluster(context))({ memoryBytes: 0 });
  await store.reserve([{ level: early, refs: refs(0) }], [], 'training');
  await atEarly.fill(1);
  await atEarly.source.prepare(refs(0));
  assert.deepEqual(
    refs(0, 1).map((ref) => store.tierOf(early, ref)),
    ['disk', 'disk'],
  );
});
