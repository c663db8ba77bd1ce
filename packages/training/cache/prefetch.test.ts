import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { packBytes } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { noFeatureCounts } from './feature-counts.ts';
import { FeatureStore } from './feature-store.ts';
import { copyRef, type Level } from './level.ts';
import { memoryRows } from './tiers/memory-rows.ts';
import { PackTier } from './tiers/pack-tier.ts';

const level: Level = { key: 'c'.repeat(64), name: 'copies', rowBytes: 8, isCopy: true };
const refsUpTo = (length: number) => Array.from({ length }, (_, index) => copyRef({ set: 'train', index }));
const unpaced = () => ({ signal: new AbortController().signal, pause: async () => undefined });

/** A store whose shared tier has `rows` rows. Its reads are counted, and wait for `link.free`. */
async function aStore(context: TestContext, rows: number, diskBytes = 1e9, memoryBytes = 0) {
  const link = { reads: 0, free: Promise.resolve() };
  const options = {
    origin: { check: 'a'.repeat(32), machine: 'a'.repeat(32) },
    counts: noFeatureCounts(),
    log: { warn: () => assert.fail() },
  };
  const remote = packFolder(await temporaryFolder(context), () => 1e9);
  const read: typeof remote.read = async (...args) => {
    link.reads += 1;
    await link.free;
    return remote.read(...args);
  };
  const store = new FeatureStore({
    memory: memoryRows(memoryBytes),
    local: new PackTier({ ...options, store: packFolder(await temporaryFolder(context), () => diskBytes) }),
    shared: new PackTier({ ...options, store: { ...remote, read } }),
    keyOf: ({ index }) => String(index).padStart(32, '0'),
  });
  const refs = refsUpTo(rows);
  await store.reserve([{ level, refs }], [], 'sharing');
  store.write(
    level,
    refs.map((ref) => [ref, new Uint8Array(8)]),
  );
  await store.flush();
  return { store, refs, link, onDisk: () => refs.filter((ref) => store.tierOf(level, ref) === 'disk') };
}

it('a prefetch takes the first rows that the disk has room for, and skips those that nobody has stored', async (context) => {
  const { store, refs, onDisk } = await aStore(context, 10, 4 * packBytes(level, 1));
  assert.deepEqual(await store.prefetch(level, refsUpTo(12).reverse(), unpaced()), { fetched: 4, isComplete: true });
  assert.deepEqual(onDisk(), refs.slice(6));
});

it('an aborted prefetch starts no further batch', async (context) => {
  const { store, refs, onDisk } = await aStore(context, 5000);
  const controller = new AbortController();
  const control = { signal: controller.signal, pause: async () => controller.abort() };
  await assert.rejects(store.prefetch(level, refs, control), { name: 'AbortError' });
  assert.equal(onDisk().length, 4096);
});

it('a prefetch is incomplete if the current stage claims the disk', async (context) => {
  const { store, refs } = await aStore(context, 5000);
  const pause = () => store.reserve([{ level, refs: [] }], [], 'training');
  assert.deepEqual(await store.prefetch(level, refs, { ...unpaced(), pause }), { fetched: 4096, isComplete: false });
});

it('a background copy waits while a step reads from the shared store', async (context) => {
  const { store, refs, link, onDisk } = await aStore(context, 10);
  await store.reserve([{ level, refs }], [], 'training');
  let release = (): void => undefined;
  link.free = new Promise((resolve) => {
    release = resolve;
  });
  const step = store.read(level, refs.slice(0, 2));
  store.copyInBackground(level, refs);
  await turn();
  assert.equal(link.reads, 1);
  release();
  await step;
  while (onDisk().length < refs.length) await turn();
  await store.flush();
});

it('a large set of compact copies takes no memory if it fits on the disk', async (context) => {
  const large = { ...level, key: 'd'.repeat(64), rowBytes: 2 ** 20 };
  const roomFor = async (rows: number, diskBytes: number) => {
    const { store } = await aStore(context, 0, diskBytes, 1e9);
    await store.reserve([{ level: large, refs: refsUpTo(rows) }], [], 'training');
    return store.memory.roomFor(large);
  };
  assert.deepEqual([await roomFor(10, 1e9), await roomFor(100, 1e9), await roomFor(100, 1e7)], [10, 0, 100]);
});
