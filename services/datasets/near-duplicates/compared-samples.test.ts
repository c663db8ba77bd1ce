import assert from 'node:assert/strict';
import { stat, utimes } from 'node:fs/promises';
import { test } from 'node:test';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { comparedSamples, remoteLimits } from './compared-samples.ts';
import { checkSplits } from './split-check.ts';
import { cacheSplitCheck, readSplitCheck } from './split-check-cache.ts';

const megabyte = 2 ** 20;

function columns(name: string, sizes: readonly number[], more: Partial<SampleColumns> = {}): SampleColumns {
  const ids = sizes.map((_, i) => `${name}${i}`);
  return { ids, paths: ids.map((id) => `${id}.png`), labels: sizes.map(() => 0), byteLengths: sizes, ...more };
}

function manifestOf(train: SampleColumns, validation = columns('v', []), test = columns('t', [])): DataManifest {
  return { classes: [], digest: 'sha256:1', sets: { train, validation, test } };
}

const idsOf = (...asked: Parameters<typeof comparedSamples>) => comparedSamples(...asked).map(({ id }) => id);
const ones = (length: number): number[] => new Array<number>(length).fill(1);

test('the near-duplicate search takes evenly spaced samples from each split', () => {
  const limits = { train: 4, validation: 3, test: 1 };
  const sets = manifestOf(columns('a', ones(10)), columns('v', ones(2)), columns('t', ones(3)));
  assert.deepEqual(idsOf(sets, limits), ['a0', 'v0', 't0', 'a2', 'a5', 'v1', 'a7']);
});

test('the near-duplicate search examines fewer samples as the file size grows', () => {
  const limits = { train: 8, validation: 0, test: 0 };
  const sized = (bytes: number) =>
    idsOf(
      manifestOf(
        columns(
          'a',
          ones(8).map(() => bytes),
        ),
      ),
      limits,
    ).length;
  assert.deepEqual([sized(700_000), sized(1_400_000), sized(2_800_000)], [8, 4, 2]);
  const mixed = manifestOf(columns('a', [1, 64 * megabyte + 1, 64 * megabyte, ...ones(197)]));
  assert.deepEqual(idsOf(mixed, { ...limits, train: 200 }).slice(0, 2), ['a0', 'a2']);
});

test('the near-duplicate search uses at most 4,000 training samples and 1,000 from each other split', () => {
  const ids = idsOf(manifestOf(columns('a', ones(4001)), columns('v', ones(1001)), columns('t', ones(1001))));
  assert.deepEqual(
    [...'avt'].map((set) => ids.filter((id) => id.startsWith(set)).length),
    [4000, 1000, 1000],
  );
});

test('the near-duplicate search receives the byte range and time range of a sample that is part of a file', () => {
  const pieces = columns('a', [5, 7], { offsets: [0, 5], timeRanges: [1500, 2000, 0, 2 ** 32 - 1] });
  assert.deepEqual(comparedSamples(manifestOf(pieces)), [
    { set: 'train', id: 'a0', path: 'a0.png', timeRange: { start: 1.5, end: 2 }, piece: { offset: 0, bytes: 5 } },
    { set: 'train', id: 'a1', path: 'a1.png', timeRange: { start: 0 }, piece: { offset: 5, bytes: 7 } },
  ]);
});

const manifest = manifestOf(columns('a', [1]));
const check = { compared: { train: 1, validation: 0, test: 0 }, found: { validation: 0, test: 0 }, listed: [] };

test('a cached near-duplicate result is reused only for the same dataset', async (context) => {
  const folder = await temporaryFolder(context);
  assert.equal(await readSplitCheck(folder, manifest), null);
  await cacheSplitCheck(folder, manifest, check);
  assert.deepEqual(await readSplitCheck(folder, manifest), check);
  assert.equal(await readSplitCheck(folder, { ...manifest, digest: 'sha256:2' }), null);
});

test('reading a cached near-duplicate result marks it as recently used', async (context) => {
  const folder = await temporaryFolder(context);
  const name = 'lookalikes/sha256-1.json';
  await cacheSplitCheck(folder, manifest, check);
  await utimes(`${folder}/${name}`, 0, 0);
  await readSplitCheck(folder, manifest);
  assert.ok((await stat(`${folder}/${name}`)).mtimeMs > 0);
  await writeFiles(folder, { [name]: JSON.stringify({ version: 0, check }) });
  assert.equal(await readSplitCheck(folder, manifest), null);
});

test('caching a near-duplicate result does not fail if the cache folder is unwritable', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { lookalikes: 'a file where the folder would be' });
  await cacheSplitCheck(folder, manifest, check);
  assert.equal(await readSplitCheck(folder, manifest), null);
});

test('the near-duplicate search treats each time range of a video as a separate sample', async (context) => {
  const dataRoot = await folderWith(context, { 'a.mp4': '' });
  const from = (set: 'train' | 'test', start: number) => ({
    set,
    id: `${set} ${start}`,
    path: 'a.mp4',
    timeRange: { start },
  });
  const { check } = await checkSplits([from('train', 1), from('test', 1), from('test', 2)], {
    fingerprints: {
      of: async (_, timeRange) => timeRange?.start,
      likeness: (one, other) => (one === other ? 1 : null),
    },
    dataRoot,
  });
  assert.deepEqual(
    check.listed.map(({ id, other }) => [id, other.id]),
    [['test 1', 'train 1']],
  );
});

test('the near-duplicate search downloads all of a small remote dataset, and 2% of a large one', () => {
  const limits = [30, 10_000].map((length) => {
    const split = { ids: { length }, byteLengths: new Array(length).fill(1e6) };
    return Math.min(length, remoteLimits({ sets: { train: split, validation: split, test: split } } as never).train);
  });
  assert.deepEqual(limits, [30, 200]);
});
