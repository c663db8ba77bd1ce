import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { TaskName } from '@thaw/common/task-names.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, labelsByFile, mediaFiles, range } from '../../testing/media-files.ts';

const ids = range(40);
const clips = mediaFiles([...ids, 40].map((i) => `v/${i}.mp4`));
const action = (i: number): string => (i % 2 ? 'run' : 'jump');
const splitOf = (i: number): string => (i < 24 ? 'train' : i < 32 ? 'val' : 'test');

/** The label, split and time range of each sample, without those of the odd row's file. */
async function readingOf(context: TestContext, task: TaskName, name: string, lines: readonly string[]) {
  const { manifest } = await indexFiles(context, task, { ...clips, [name]: lines.join('\n') });
  const samples = Object.values(manifest.sets).flatMap(({ ids, paths }) =>
    [...ids].filter((_, i) => paths.at(i) !== 'v/40.mp4'),
  );
  const hasRanges = manifest.sets.train.timeRanges !== undefined;
  return { samples: samples.sort(), hasRanges, classes: manifest.classes.filter((one) => one.length <= 4) };
}

const cases: readonly (readonly [what: string, task: TaskName, header: string, rowOf: (i: number) => string, odd: string])[] = [
  ['an invalid time', 'videoClassification', 'path,label,start_time,end_time', (i) => `v/${i >> 1}.mp4,${action(i)},${i},${i + 1}`, 'v/40.mp4,run,n/a,3'],
  ['a full path among ids', 'videoClassification', 'clip,label', (i) => `${i},${action(i)}`, 'v/40.mp4,run'],
  ['another label separator', 'videoTagging', 'path,label', (i) => `v/${i}.mp4,${action(i)}|sit`, 'v/40.mp4,run;jump'],
  ['a word among class indices', 'videoTagging', 'path,label', (i) => `v/${i}.mp4,${i % 2} 2`, 'v/40.mp4,unknown'],
  ['a line without its label', 'videoClassification', '', (i) => `v/${i}.mp4 ${action(i)}`, 'v/40.mp4'],
  ['an extra field', 'videoClassification', '', (i) => `{"path":"v/${i}.mp4","label":"${action(i)}"}`, '{"path":"v/40.mp4","label":"run","split":"test"}'],
]; // biome-ignore format: a table

for (const [what, task, header, rowOf, odd] of cases) {
  test(`one table row with ${what} does not affect how the other rows are parsed`, async (context) => {
    const read = (rows: readonly string[]) =>
      readingOf(context, task, 'all.csv', [...(header ? [header] : []), ...rows]);
    const expected = await read(ids.map(rowOf));
    assert.equal(expected.samples.length, ids.length);
    for (const position of [0, 17]) assert.deepEqual(await read(ids.map(rowOf).toSpliced(position, 0, odd)), expected);
  });
}

const rows = ids.map((i) => [i, `v/${i}.mp4`, action(i)]);
const table = (...extra: readonly unknown[][]) => ({ ...clips, 'all.csv': csv('id,path,label', [...rows, ...extra]) });

test('exact duplicate rows in a table are dropped and counted as unused', async (context) => {
  const plain = await indexFiles(context, 'videoClassification', table());
  const repeated = await indexFiles(
    context,
    'videoClassification',
    table([3, 'v/3.mp4', 'run'], [77, './v/8.mp4', 'jump']),
  );
  assert.deepEqual(repeated.manifest, plain.manifest);
  assert.equal(repeated.reading.unused.find(({ name }) => name === 'repeated')?.count, 2);
});

test('a file that is listed twice with different labels gets neither of them', async (context) => {
  const files = table([3, 'v/3.mp4', 'jump']);
  const { manifest, missing } = await indexFiles(context, 'videoClassification', files);
  assert.deepEqual([labelsByFile(manifest)['v/3.mp4'], missing], [undefined, ['all.csv:5', 'all.csv:42']]);
  await assert.rejects(indexFiles(context, 'videoClassification', files, { maxBadSamples: 0 }), {
    code: 'DataInvalid',
  });
});

test('a file listed for both training and testing is kept in the test set only', async (context) => {
  const listOf = (split: string, shared: number) =>
    csv(
      'id,path,label',
      rows.filter((_, i) => splitOf(i) === split || i < shared),
    );
  const files = (shared: number) => ({
    ...clips,
    'train.csv': listOf('train', 0),
    'val.csv': listOf('val', 0),
    'test.csv': listOf('test', shared),
  });
  assert.deepEqual((await indexFiles(context, 'videoClassification', files(1))).counts, [23, 8, 9]);
  await assert.rejects(indexFiles(context, 'videoClassification', files(8)), { code: 'DataInvalid' });
});
