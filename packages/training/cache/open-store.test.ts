import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { volumeBytesAt } from '@thaw/common/features/folder-budget.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { storedLevels } from '@thaw/common/features/stored-levels.ts';
import { aLevel } from '@thaw/common/features/testing/pack-store-contract.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { noFeatureCounts } from './feature-counts.ts';
import { diskBudget, openFeatureStore, originOf } from './open-store.ts';
import { refs } from './testing/two-boundaries.ts';

interface Opening {
  readonly cache?: object;
  readonly gpus?: number;
  readonly diskBytes?: number;
  readonly isServed?: boolean;
  readonly hasFolder?: boolean;
}

async function opened(context: TestContext, { cache, gpus = 0, diskBytes, isServed, hasFolder }: Opening) {
  const folders = {
    own: await temporaryFolder(context),
    served: await temporaryFolder(context),
    folder: await temporaryFolder(context),
  };
  const job = { data: { augment: [] }, train: { seed: 1 }, trainers: { cache, gpus } };
  const manifest = { sets: { train: { contents: ['a', 'b', 'c'] } } };
  const store = openFeatureStore({
    context: { job, manifest, sharedFolder: hasFolder ? folders.folder : '/not/mounted' } as never,
    memoryBytes: 1e9,
    cacheDirectory: folders.own,
    diskBytes,
    counts: noFeatureCounts(),
    log: { warn: () => assert.fail() },
    served: isServed ? packFolder(path.join(folders.served, featureFolder), () => 1e9) : undefined,
  });
  return { store, folders };
}

for (const [what, opening, expected] of [
  ["a local trainer's cache folder is the shared store", {}, ['own']],
  ['a pod writes to its disk and to the coordinator', { isServed: true }, ['own', 'served']],
  [
    'a shared folder on the same disk is opened directly, and not copied',
    { isServed: true, hasFolder: true },
    ['folder'],
  ],
  ['a pod without a disk budget still shares its features', { isServed: true, diskBytes: 0 }, ['served']],
  ["the job's disk budget overrides the machine's", { cache: { diskBytes: 0 }, diskBytes: 1e9 }, []],
] as const) {
  test(what, async (context) => {
    const [{ store, folders }, level] = [await opened(context, opening), aLevel('a')];
    await store.reserve([{ level, refs: refs(0) }], [], 'training');
    store.write(
      level,
      refs(0).map((ref) => [ref, new Uint8Array(level.rowBytes)]),
    );
    await store.flush();
    const written = Object.entries(folders).filter(
      ([, folder]) => storedLevels(path.join(folder, featureFolder)).length > 0,
    );
    assert.deepEqual(
      written.map(([name]) => name),
      expected,
    );
  });
}

// Unlike a pod's disk budget, a job's does not depend on this machine's free space.
for (const [what, opening, rows] of [
  ['a CPU trainer uses its whole memory budget', { diskBytes: 1e9 }, 3],
  ['a GPU trainer keeps few features in memory if they fit on its disk', { gpus: 1, cache: { diskBytes: 1e9 } }, 1],
  ['a GPU trainer uses its memory if its disk is too small', { gpus: 1, diskBytes: 1 }, 3],
  ["the job's memory budget overrides the default", { gpus: 1, cache: { diskBytes: 1e9, memoryBytes: 4e8 } }, 2],
] as const) {
  test(what, async (context) => {
    const [{ store }, level] = [await opened(context, opening), aLevel('a', 2e8)];
    await store.reserve([{ level, refs: refs(0, 1, 2) }], [], 'training');
    assert.equal(store.memory.roomFor(level), rows);
  });
}

test('GPU trainers that compute different numerical results tag their cached features with different IDs', () => {
  const [first, same, other] = ['a', 'a', 'b'].map((digest) => originOf(['probe', digest], null));
  assert.deepEqual(first, same);
  assert.ok(first?.check !== other?.check && first?.machine !== other?.machine);
});

test("a pod's disk budget shrinks to its node's disk, unless the job sets it", async (context) => {
  const [cacheDirectory, diskBytes] = [await temporaryFolder(context), 1e18];
  const budget = (cache: object): number =>
    diskBudget({ context: { job: { trainers: { cache } } } as never, cacheDirectory, diskBytes });
  assert.ok(budget({}) < volumeBytesAt(cacheDirectory));
  assert.equal(budget({ diskBytes }), diskBytes);
});
