import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { noFeatureCounts } from '../feature-counts.ts';
import { early, refs } from '../testing/two-boundaries.ts';
import { diskRows } from './disk-rows.ts';
import { levelDirectory, packsOf } from './pack-folder.ts';
import { packReaders } from './pack-readers.ts';

test('threads read rows in order, and a corrupt row is reported once', async (context) => {
  const level = { ...early, rowBytes: 200_000 };
  const [root, counts] = [await temporaryFolder(context), noFeatureCounts()];
  const readRows = context.mock.fn(packReaders(2));
  const disk = diskRows({
    root,
    counts,
    readRows,
    budgetBytes: 1e7,
    keyOf: ({ index }) => String(index).padStart(32, '0'),
    log: { warn() {}, info() {} },
    now: () => new Date(0),
  });
  const all = refs(1, 2, 3, 4);
  disk.reserveLevels([{ level, refs: all }]);
  disk.append(
    level,
    all.map((ref) => [ref, new Uint8Array(level.rowBytes).fill(ref.index)]),
  );
  const [pack = ''] = packsOf(levelDirectory(root, level));
  const bytes = await readFile(pack);
  await writeFile(pack, bytes.fill(0, bytes.length - 1));
  const values = (rows: readonly (Uint8Array | null | undefined)[] = []) => rows.map((row) => row?.at(-1));

  assert.deepEqual(values(await disk.read(level, refs(3, 9, 4, 1, 2))), [3, undefined, undefined, 1, 2]);
  assert.deepEqual(values(await readRows.mock.calls[0]?.result), [3, undefined, 1, 2]);
  assert.deepEqual(values(await disk.read(level, refs(2))), [2], 'a small read needs no thread');

  const pending = disk.read(level, all);
  disk.retain([]);
  await pending;
  assert.equal(counts.corrupt, 1, 'closing a level during a read is no corruption');
});
