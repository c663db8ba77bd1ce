import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from './guess-job.ts';
import { guessTable } from './guess-table.ts';

async function guessed(context: TestContext, ...lines: readonly string[]) {
  const folder = await folderWith(context, { 'list.csv': `${lines.join('\n')}\n` });
  const { task, columns, labelCandidates } = await guessTable(path.join(folder, 'list.csv'), 'the data');
  return { task, ...(columns && { columns }), ...(labelCandidates && { labelCandidates }) };
}

test('unconventionally named text and label columns are inferred from their values', async (context) => {
  const rows = [
    ['1', 'it never arrived', 'en', 'post'],
    ['2', 'much too large', 'en', 'size'],
    ['3', 'it came too late', 'de', 'post'],
    ['4', 'far too small', 'en', 'size'],
    ['5', 'it was the wrong one', 'fr', 'post'],
    ['6', 'it was too long', 'en', 'size'],
  ];
  assert.deepEqual(await guessed(context, 'no,letter,language,topic', ...rows.map((row) => row.join(','))), {
    task: 'textClassification',
    columns: { text: 'letter', label: 'topic' },
  });
});

test('the file extensions in a table determine whether the task is image or video classification', async (context) => {
  const list = (extension: string, label: string) =>
    guessed(
      context,
      `side,path,${label}`,
      ...Array.from({ length: 6 }, (_, i) => `${i % 2},${i}.${extension},${'abc'[i % 3]}`),
    );
  assert.deepEqual(await list('PNG', 'label'), {
    task: 'imageClassification',
  });
  assert.deepEqual(await list('mp4', 'kind'), {
    task: 'videoClassification',
    labelCandidates: ['side', 'kind'],
  });
});

test('a multi-label task is inferred from labels such as run|jump, but not from "Lyon, France"', async (context) => {
  const rows = (...labels: readonly string[]) => [...labels, ...labels].map((label, i) => `${i}.png,${label}`);
  const tagged = { task: 'imageTagging' };
  const several = await guessed(context, 'path,label', ...rows('run|jump', 'run', 'jump', ''));
  assert.deepEqual(several, { ...tagged });
  const flags = await guessed(context, 'picture,run,jump,swim', ...rows('1,1,0', '0,1,1', '0,0,0'));
  assert.deepEqual(flags, { ...tagged, columns: { path: 'picture' } });
  const other = await guessed(context, 'path,findings', ...rows('mass|cyst', 'mass', 'cyst', ''));
  assert.deepEqual(other, { ...tagged, columns: { path: 'path', label: 'findings' } });
  const unsure = guessed(context, 'path,mass,cyst,node', ...rows('1,0,1', '-1,0,0', '0,1,1'));
  assert.deepEqual(await unsure, tagged);
  const places = await guessed(context, 'path,label', ...rows('"Lyon, France"', '"Rome, Italy"'));
  assert.equal(places.task, 'imageClassification');
  const text = await guessed(context, 'text,toxic,insult,threat', 'you fool,1,1,0', 'well done,0,0,0', 'I come,0,1,1');
  assert.deepEqual(text, { task: 'textTagging' });
});

test('task inference does not choose a mostly unique or constant column as the label column', async (context) => {
  const message = /columns text, name; .*labels/;
  await assert.rejects(guessed(context, 'text,name', 'a text,1', 'more text,2', 'a last one,1'), message);
  await assert.rejects(guessed(context, 'text,name', 'a text,1', 'more text,1', 'a last one,1'), message);
});

test('a table with two texts per row becomes a text pair job', async (context) => {
  const folder = await temporaryFolder(context);
  const rows = Array.from({ length: 8 }, (_, i) => `${i},Is it day ${i}?,It is day ${i % 3} or so.,${i % 2}`);
  await writeFiles(folder, { 'pairs.csv': ['id,question,sentence,entails', ...rows].join('\n') });
  const { task, found, columns } = await guessJob(path.join(folder, 'pairs.csv'));
  assert.deepEqual([task, found], ['textClassification', '8 text pairs in 2 classes']);
  assert.deepEqual(columns, { text: 'question', textPair: 'sentence', label: 'entails' });
});

test('the sample count that task inference reports excludes unlabeled texts', async (context) => {
  const folder = await temporaryFolder(context);
  const rows = Array.from({ length: 400 }, (_, i) => {
    const label = i % 10 ? [] : [i % 20 ? 'ham' : 'spam'];
    return JSON.stringify({ text: `This is text ${i}`, label });
  });
  await writeFiles(folder, { 'texts.jsonl': rows.join('\n') });
  const { found } = await guessJob(path.join(folder, 'texts.jsonl'));
  assert.equal(found, '40 texts in 2 classes');
});

test('a multi-label task is not inferred from a table whose label column is ambiguous', async (context) => {
  const rows = (...cells: readonly string[]) => [...cells, ...cells].map((cell, i) => `${i}.png,${cell}`);
  const flags = await guessed(context, 'path,ill,seen', ...rows('1,1', '0,1', '1,0'));
  const cells = await guessed(context, 'path,does,wears', ...rows('a|b,x|y', 'a,x', 'b,y'));
  assert.deepEqual([flags.task, cells.task], ['imageClassification', 'imageClassification']);
});

const tables: readonly (readonly [what: string, header: string, cells: readonly string[], task: string, columns?: object])[] = [
  ['an empty column is not a file column', 'text,notes,label', ['Hi #,,a', 'Buy #,,b'], 'textClassification'],
  ['a text that ends like an image name is a text', 'text,label', ['Hi #,a', 'See #.png,b'], 'textClassification'],
  ['two texts next to an image are not a pair', 'path,text,text_pair,label', ['#.png,Hi #,Yes #,a', '#.png,Buy #,No #,b'], 'imageClassification'],
  ['a file column with an unusual name is set in the inferred job', 'picture,label', ['#.png,a', '#.png,b'], 'imageClassification', { path: 'picture', label: 'label' }],
  ['text pairs are single-label, and their columns are set in the inferred job', 'text,text_pair,label', ['Hi #,Yes #,a|b', 'Buy #,No #,a'], 'textClassification', { text: 'text', textPair: 'text_pair', label: 'label' }],
  ['delimited values are multi-label if there are as many labels as combinations', 'path,label', ['#.png,a|b', '#.png,a'], 'imageTagging'],
  ['videos may have several labels', 'path,label', ['#.mp4,a|b', '#.mp4,a'], 'videoTagging'],
  ['a single-valued label column wins over a column of delimited values', 'path,label,seen', ['#.png,a,x|y', '#.png,b,x'], 'imageClassification'],
  ['a column named tags wins over another column of delimited values', 'path,tags,seen', ['#.png,a|b,x|y', '#.png,a,x'], 'imageTagging'],
  ['an unnamed column is not the label column', 'path,,seen', ['#.png,a|b,x|y', '#.png,a,x'], 'imageTagging', { path: 'path', label: 'seen' }],
  ['texts with commas are not read as lists of labels', 'text,kind', ['"Hi, you",a', 'Hi,b'], 'textClassification', { text: 'text', label: 'kind' }],
]; // biome-ignore format: a table

for (const [what, header, cells, task, columns] of tables) {
  test(`task inference from a table: ${what}`, async (context) => {
    const rows = [...cells, ...cells].map((row, i) => row.replaceAll('#', String(i)));
    const found = await guessed(context, header, ...rows);
    assert.deepEqual([found.task, found.columns], [task, columns]);
    const folder = await temporaryFolder(context);
    const files = rows.flatMap((row) => /^\d\.(?:png|mp4)/.exec(row) ?? []).map((name) => [name, '']);
    await writeFiles(folder, { ...Object.fromEntries(files), 'list.csv': [header, ...rows].join('\n') });
    assert.match((await guessJob(path.join(folder, 'list.csv'))).found, /^4 \D+ 2 (classes|labels)$/);
  });
}

test('two 0/1 columns are reported as candidate label columns, not inferred as a multi-label task', async (context) => {
  const rows = ['0.png,1,0,x|y', '1.png,0,1,x', '2.png,1,1,x|y', '3.png,0,1,x'];
  assert.deepEqual(await guessed(context, 'path,a,b,seen', ...rows), {
    task: 'imageClassification',
    labelCandidates: ['a', 'b', 'seen'],
  });
});
