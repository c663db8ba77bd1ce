import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { splitNames, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { readManifest, writeManifest } from '@thaw/common/data/manifest-file.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import { indexDataset } from '../../index-dataset.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { loadSegments, segmentLines, writeVideos } from './testing/load-segments.ts';

const golden = goldenFile(import.meta.url);

async function folderWith(context: TestContext, seconds: Readonly<Record<string, number>>) {
  const folder = await temporaryFolder(context);
  await writeVideos(folder, seconds);
  return {
    folder,
    take: async (name: string, content: string, options = {}) => {
      await writeFiles(folder, { [name]: content });
      return loadSegments(path.join(folder, name), options);
    },
  };
}

test('an action segment table yields one sample per video, containing all segments of that video', async (context) => {
  const { take } = await folderWith(context, { 'a.mp4': 20, 'b c.mp4': 90, 'none.mp4': 5 });
  const { lines, samples, column } = await take(
    'moments.csv',
    [
      ...['path,start,end,label', 'b c.mp4,0:01:02.5,0:01:10,pass', 'a.mp4,1,2.5,pass', 'a.mp4,2,8,run'],
      ...['none.mp4,,,', ',,,', 'b c.mp4,1:20,90.4,run', 'A.MP4,10,11,pass'],
    ].join('\n'),
  );
  const ofB = ['b c.mp4 pass 62.5-70', 'b c.mp4 run 80-90'];
  assert.deepEqual(lines, [...ofB, 'a.mp4 pass 1-2.5', 'a.mp4 run 2-8', 'a.mp4 pass 10-11', 'none.mp4']);
  assert.deepEqual(
    samples.map(({ timeRange }) => timeRange),
    [90, 20, 5].map((end) => ({ start: 0, end })),
  );
  assert.deepEqual([column.misplaced, column.segmentCount], [[], 5]);
});

test('segment tables may be TSV, CSV, JSONL or JSON, with other column names and separators', async (context) => {
  const { take } = await folderWith(context, { 'a.mp4': 20 });
  const expected = ['a.mp4 run 1.5-2', 'a.mp4 hop 3-4'];
  const lists = {
    'a.tsv': 'File Name\tStart (s)\tEnd (s)\tAction\na.mp4\t1.5\t2\trun\na\t3\t4\thop\n',
    'excel.csv': 'path;start;end;label\r\na.mp4;1,5;2,0;run\r\na.mp4;3;4;hop\r\n',
    'a.jsonl': '{"video":"a.mp4","start":1.5,"end":2,"label":"run"}\n{"video":"a.mp4","start":3,"end":4,"label":"hop"}',
    'a.json':
      '[{"path":"./a.mp4","start":"0:00:01.5","end":2,"label":["run"]},{"path":"a.mp4","start":3,"end":4,"label":"hop"}]',
  };
  for (const [name, content] of Object.entries(lists))
    assert.deepEqual((await take(name, content)).lines, expected, name);
  const named = { columns: { path: 'Datei', start: 'von', end: 'bis', label: 'Aktion' } };
  assert.deepEqual(
    (await take('de.csv', 'Datei,von,bis,Aktion\na.mp4,1.5,2,run\na.mp4,3,4,hop', named)).lines,
    expected,
  );
});

test('invalid segments are skipped and reported with their line numbers', async (context) => {
  const { take } = await folderWith(context, { 'a.mp4': 20 });
  const rows = [
    'a.mp4,5,4,run',
    'a.mp4,18,80,run',
    'a.mp4,1,2,',
    'a.mp4,1,,run',
    'a.mp4,x,2,run',
    ',1,2,run',
    'a.mp4,1,2,#N/A',
  ];
  const good = ['a.mp4,1,2,run', 'a.mp4,1,2,run', 'a.mp4,3,20.6,run', 'a.mp4,5,6,__ignore__', 'a.mp4,5,6,Background'];
  const { lines, column, warnings } = await take('l.csv', ['path,start,end,label', ...rows, ...good].join('\n'));
  assert.deepEqual(lines, ['a.mp4 run 1-2', 'a.mp4 run 3-20', 'a.mp4 ~run 5-6']);
  golden(
    'invalid segments',
    column.misplaced.map(({ id, reason }) => `${id} ${reason}`),
  );
  assert.equal(column.segmentCount, 12);
  assertMessages(warnings, [/ 1 duplicate .*\(at l\.csv:10\)$/]);
});

test('class names that differ only in whitespace are merged', async (context) => {
  const { take } = await folderWith(context, { 'a.mp4': 20 });
  const names = ['long run', 'long  run', 'Long-Run', 'jump'];
  const rows = names.map((name, i) => `a.mp4,${i},${i + 1},${name}`);
  const { column, warnings } = await take('l.csv', ['path,start,end,label', ...rows].join('\n'));
  assert.deepEqual(column.annotationClasses, ['long run', 'Long-Run', 'jump']);
  assertMessages(warnings, [/^"long run" and "Long-Run" .*2 classes/]);
});

test('an action segment table is rejected if its times are in frames or milliseconds instead of seconds', async (context) => {
  const { take } = await folderWith(context, { 'a.mp4': 20 });
  const inUnit = (perSecond: number) =>
    take(
      'l.csv',
      `path,start,end,label\n${[2, 9, 17].map((s) => `a.mp4,${s * perSecond},${(s + 1) * perSecond},run`).join('\n')}`,
    );
  await assert.rejects(inUnit(25), /l\.csv: 3 of 3 .*\(l\.csv:2 .* 50, .*a\.mp4 lasts 20 s\); .* like frames/);
  await assert.rejects(inUnit(1000), /look like milliseconds/);
  await assert.rejects(
    take('l.csv', 'path,start_frame,end_frame,label\na.mp4,1,2,run'),
    /found times in "start_frame" and "end_frame"; expected "start"/,
  );
});

test('action detection data is split by video, with rare classes spread over the splits', async (context) => {
  const names = Array.from({ length: 12 }, (_, i) => `${i}.mp4`);
  const { folder } = await folderWith(context, Object.fromEntries(names.map((name, i) => [name, 10 + i])));
  const rows = names.flatMap((name, i) => [
    ...(i < 3 ? [`${name},0,1.5,rare`] : []),
    ...(i === 7 ? [`${name},2,3,once`] : []),
    ...[`${name},1,4,run`, `${name},5,9.25,jump`],
  ]);
  await writeFiles(folder, { 'list.csv': ['path,start,end,label', ...rows, 'lost.mp4,1,2,run'].join('\n') });
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;
  const spec = { source: 'file:list.csv', split, of: clipModality, labels: 'moments', missingMax: 0.1 } as const;
  const options = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const { manifest: made, warnings } = await indexDataset(spec, options);
  assertMessages(warnings, [/^1 of 13 .*missing \(lost\.mp4; searched .* and its subfolders\)/]);
  const manifest = readManifest(writeManifest(made));
  assert.deepEqual(manifest.classes, ['jump', 'once', 'rare', 'run']);
  const lines: string[] = [];
  for (const set of splitNames) {
    const columns = manifest.sets[set];
    const shown = new Set<string>();
    for (const [row, id] of [...columns.ids].entries()) {
      const regions = columns.regions?.at(row) as Uint8Array;
      const { width, height } = unpackAnnotations(regions);
      assert.deepEqual([timeRangeOf(columns, row), height], [{ start: 0, end: width }, 1]);
      for (const line of segmentLines(id, regions, manifest.classes)) lines.push(line);
      for (const line of segmentLines(id, regions, manifest.classes)) shown.add(line.split(' ')[1] as string);
    }
    const expected = set === 'train' ? ['jump', 'once', 'rare', 'run'] : ['jump', 'rare', 'run'];
    assert.deepEqual([...shown].sort(), expected, set);
  }
  const expected = rows.map((row) => row.replace(/^(.+),(.+),(.+),(.+)$/, '$1 $4 $2-$3'));
  assert.deepEqual(lines.sort(), expected.sort());
  assert.deepEqual((await indexDataset(spec, options)).manifest.digest, made.digest);
  await assert.rejects(indexDataset({ ...spec, missingMax: undefined }, options), { code: 'SourceNotFound' });
});
