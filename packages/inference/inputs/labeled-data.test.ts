import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeShapes } from '../../../test/support/fixtures/tiny-shapes.ts';
import { readLabeledData } from './labeled-data.ts';

const folder = await temporaryFolder({ after });
const options = (labels: readonly string[]) => ({
  cwd: folder,
  cacheDirectory: path.join(folder, 'cache'),
  task: 'imageClassification' as const,
  labels,
});

before(async () => {
  for (const file of ['images/dog/b.png', 'images/cat/a.png', 'images/cat/sub/c.JPG', 'images/cat/notes.txt']) {
    await mkdir(path.dirname(path.join(folder, file)), { recursive: true });
    await writeFile(path.join(folder, file), '');
  }
  await writeFile(
    path.join(folder, 'list.csv'),
    'path,label,split\nimages/dog/b.png,dog,validation\nimages/cat/a.png,cat,test\n',
  );
});

const inFolder = [
  ['cat/a.png', 0],
  ['cat/sub/c.JPG', 0],
  ['dog/b.png', 1],
] as const;
const inCsv = [
  ['images/cat/a.png', 0],
  ['images/dog/b.png', 1],
] as const;

for (const [data, expected] of [
  ['images', inFolder],
  ['./images', inFolder],
  ['file:images', inFolder],
  ['list.csv', inCsv],
  ['file:list.csv', inCsv],
] as const) {
  it(`evaluation data from ${data} is sorted by ID and uses the model's label indices`, async () => {
    const { ids, files, labels } = await readLabeledData(data, options(['cat', 'dog']));
    assert.deepEqual(
      ids.map((id, i) => [id, labels[i]]),
      expected,
    );
    assert.ok(
      files.every((file, i) => file === path.join(folder, data.endsWith('.csv') ? '' : 'images', ids[i] as string)),
    );
  });
}

const [cat, dog, kitten] = ['images/cat/a.png', 'images/dog/b.png', 'images/cat/sub/c.JPG'];

for (const { what, rows, warning, split, missing } of [
  {
    what: 'three splits',
    rows: [`${dog},emu,train`, `${kitten},cat,val`, `${cat},cat,test`],
    split: 'test',
    warning: /1 of 3/,
  },
  { what: 'no test split', rows: [`${dog},dog,train`, `${cat},cat,val`], split: 'validation', warning: /1 of 2/ },
  { what: 'only training rows', rows: [`${cat},cat,train`], warning: /train split/ },
  { what: 'a missing file', rows: [`${cat},cat,test`, 'gone.png,cat,test'], missing: ['gone.png'], warning: /^$/ },
  { what: 'an empty label', rows: [`${cat},cat,test`, `${dog},,test`], warning: /skipping it/ },
  { what: 'an invalid label', rows: [`${cat},cat,test`, `${dog},#N/A,test`], warning: /skipping it/ },
]) {
  it(`a table with ${what} is evaluated like a job's test set`, async () => {
    await writeFile(path.join(folder, 'job.csv'), ['path,label,split', ...rows].join('\n'));
    const warnings: string[] = [];
    const data = await readLabeledData('job.csv', { ...options(['cat', 'dog']), warn: (one) => warnings.push(one) });
    assert.deepEqual([data.ids, data.split, data.missing], [[cat], split, missing]);
    assert.match(warnings.join(), warning);
  });
}

it('each text in an evaluation CSV file gets its file name and line number as its sample ID', async () => {
  await writeFile(path.join(folder, 'reviews.csv'), 'text,label\nfine,cat\n"bad, very",dog\n');
  const isRequested = readLabeledData('reviews.csv', { ...options(['cat', 'dog']), task: 'textClassification' });
  const { ids, labels, files, pieces = [] } = await isRequested;
  assert.deepEqual([ids, labels], [['reviews.csv:2', 'reviews.csv:3'], [0, 1]]); // biome-ignore format: one line
  const texts = pieces.map(({ offset, bytes }, i) => readFileSync(files[i] as string).subarray(offset, offset + bytes));
  assert.deepEqual(texts.map(String), ['fine', 'bad, very']);
});

it('sorting evaluation samples by ID keeps each text paired with its ID', async () => {
  const lines = Array.from({ length: 9 }, (_, i) => `text of ${i + 2},cat`);
  await writeFile(path.join(folder, 'long.csv'), ['text,label', ...lines].join('\n'));
  const isRequested = readLabeledData('long.csv', { ...options(['cat', 'dog']), task: 'textClassification' });
  const { ids, files, pieces = [] } = await isRequested;
  const texts = pieces.map(({ offset, bytes }, i) => readFileSync(files[i] as string).subarray(offset, offset + bytes));
  assert.deepEqual(ids.slice(0, 2), ['long.csv:10', 'long.csv:2']);
  assert.deepEqual(texts.slice(0, 2).map(String), ['text of 10', 'text of 2']);
});

it('video clips in evaluation data keep their own time ranges and labels when they are sorted', async () => {
  for (const name of ['a.mp4', 'b.mp4']) await writeFile(path.join(folder, name), '');
  const rows = ['path,label,start,end', 'b.mp4,dog,3,4', 'b.mp4,cat,0,1', 'a.mp4,dog,5,7'];
  await writeFile(path.join(folder, 'clips.csv'), rows.join('\n'));
  const isRequested = readLabeledData('clips.csv', { ...options(['cat', 'dog']), task: 'videoClassification' });
  const { ids, labels, timeRanges } = await isRequested;
  assert.deepEqual([ids, labels], [['a.mp4 5-7', 'b.mp4 0-1', 'b.mp4 3-4'], [1, 0, 1]]); // biome-ignore format: one line
  assert.deepEqual(timeRanges, [5000, 7000, 0, 1000, 3000, 4000]);
});

it('evaluation data can be given as an absolute path', async () => {
  const { ids } = await readLabeledData(path.join(folder, 'images'), options(['cat', 'dog']));
  assert.equal(ids.length, 3);
});

it("evaluation data may lack some of the model's classes", async () => {
  const { labels } = await readLabeledData('images', options(['cat', 'emu', 'dog']));
  assert.deepEqual(labels, [0, 0, 2]);
});

describe('loading evaluation data rejects', () => {
  for (const [what, data, labels, code, message] of [
    [
      'a misspelt class',
      'images',
      ['cat', 'dogs'],
      'DataInvalid',
      /found class "dog".*\(.*"dogs" .*"dog"\?\); expected/,
    ],
    ['a missing path', 'gone', ['cat'], 'SourceNotFound', /^DATA: file:gone does not exist \(.*gone\)/],
    ['an S3 source', 's3://bucket/x', ['cat'], 'NotSupported', /^DATA: found "s3:\/\/bucket\/x"/],
    ['an unknown example', 'example:cats', ['cat'], 'SourceNotFound', /^DATA: unknown example.* "cats"/],
    ['a file that is not a table', 'images/cat/a.png', ['cat'], 'DataInvalid', /a\.png: .*empty; expected a table/],
  ] as const) {
    it(what, () => assert.rejects(readLabeledData(data, options(labels)), { code, message }));
  }
});

it("NER entity types in evaluation data are mapped to the model's label indices", async () => {
  const line = {
    text: 'Ada in Rome',
    entities: [
      [0, 3, 'PER'],
      [7, 11, 'LOC'],
    ],
  };
  await writeFile(path.join(folder, 'names.jsonl'), JSON.stringify(line));
  const read = (...types: string[]) => {
    const tags = ['O', ...types.flatMap((type) => [`B-${type}`, `I-${type}`])];
    return readLabeledData('names.jsonl', { ...options(tags), task: 'tokenClassification' });
  };
  const found = await read('LOC', 'ORG', 'PER');
  assert.deepEqual(found.labels, [0]);
  const [regions] = (found.regions ?? []).map(unpackAnnotations);
  assert.deepEqual(regions?.kind === 'boxes' && regions.boxes.map(({ label }) => label), [2, 0]);
  const message = /names\.jsonl:1 .*"LOC".*; expected ORG, PER$/;
  await assert.rejects(read('ORG', 'PER'), { code: 'DataInvalid', message });
});

it('regression targets in evaluation data are loaded unchanged', async () => {
  await writeFile(path.join(folder, 'ages.csv'), 'path,label\nimages/dog/b.png,2.5\nimages/cat/a.png,-7\n');
  assert.deepEqual((await readLabeledData('ages.csv', { ...options([]), task: 'regression' })).labels, [-7, 2.5]);
});

it('the error for an unknown class lists at most eight valid classes', () =>
  assert.rejects(readLabeledData('images', options([...'0123456789'])), { message: /"6", "7" and 2 more$/ }));

it('the error for unknown classes in evaluation data names every unknown class', async () => {
  await writeFile(path.join(folder, 'zoo.csv'), 'text,label\none,zebra\ntwo,cats\nthree,cat\n');
  await assert.rejects(readLabeledData('zoo.csv', { ...options(['cat', 'emu']), task: 'textClassification' }), {
    message: /: found classes "cats", "zebra".*; expected .* classes "cat", "emu"$/,
  });
});

it('loading evaluation data warns about invalid NER spans and about regression targets such as "5%"', async () => {
  const lines = [3, 99].map((end) => JSON.stringify({ text: 'Ada came', entities: [[0, end, 'PER']] }));
  await writeFile(path.join(folder, 'slipped.jsonl'), lines.join('\n'));
  await writeFile(path.join(folder, 'shares.csv'), 'path,label\nimages/dog/b.png,5%\nimages/cat/a.png,6%\n');
  const warnings: string[] = [];
  const warn = (warning: string): void => void warnings.push(warning);
  await readLabeledData('slipped.jsonl', { ...options(['O', 'B-PER', 'I-PER']), task: 'tokenClassification', warn });
  await readLabeledData('shares.csv', { ...options([]), task: 'regression', warn });
  assert.match(warnings.join('\n'), /^1 of 2 texts .*slipped\.jsonl:2 .*\n.*"5%" .* 5$/);
});

it("evaluation data with keypoint names that differ from the model's is rejected", async () => {
  await writeShapes(folder, 1);
  const skeleton = { names: ['left', 'right', 'bottom'], mirrored: [], sigmas: [], links: [] };
  await assert.rejects(
    readLabeledData('shapes', { ...options(['disc', 'square']), task: 'keypointDetection', skeleton }),
    { code: 'DataInvalid', message: /^DATA: \S+shapes: found "top" as keypoint 3; expected "bottom"/ },
  );
});

it('question answering data loads for evaluation although the task has no class labels', async () => {
  const line = { question: 'Who?', context: 'Ada came.', answers: { text: ['Ada'], answer_start: [0] } };
  await writeFile(path.join(folder, 'asked.jsonl'), JSON.stringify(line));
  const { ids, regions } = await readLabeledData('asked.jsonl', { ...options([]), task: 'questionAnswering' });
  assert.deepEqual([ids.length, regions?.length], [1, 1]);
});

it('an evaluation CSV file of images loads even if its column names differ from those in training', async () => {
  const ids = inCsv.map(([id]) => id);
  const found = await readLabeledData('list.csv', {
    ...options(['cat', 'dog']),
    columns: { path: 'shot', label: 'pet' },
  });
  assert.deepEqual(found, { ids, files: ids.map((id) => path.join(folder, id)), labels: [0, 1] });
});

it("evaluation matches bounding box classes to the model's classes by name, in any order", async () => {
  await writeShapes(folder, 1);
  const labelsFor = async (...classes: string[]) => {
    const { regions = [] } = await readLabeledData('shapes', { ...options(classes), task: 'objectDetection' });
    return regions
      .map(unpackAnnotations)
      .flatMap((one) => (one.kind === 'boxes' ? one.boxes.map(({ label }) => classes[label]) : []));
  };
  const found = await labelsFor('disc', 'square');
  assert.ok(found.length > 0);
  assert.deepEqual(await labelsFor('star', 'square', 'ring', 'disc'), found);
});

it('evaluation reads texts from the CSV columns that the model was configured with', async () => {
  await writeFile(path.join(folder, 'both.csv'), 'text,text_pair,title,label\none,two,three,cat\n');
  for (const [reading, text] of [
    [{}, /^one$/],
    [{ columns: { text: 'title' } }, /^three$/],
    [{ hasPairs: true }, /^one.+two$/s],
  ] as const) {
    const wishes = { ...options(['cat']), task: 'textClassification', ...reading } as const;
    const { files, pieces: [{ offset, bytes } = assert.fail('no piece')] = [] } = await readLabeledData(
      'both.csv',
      wishes,
    );
    assert.match(readFileSync(files[0] as string).toString('utf8', offset, offset + bytes), text);
  }
});

it("a table of 0/1 columns needs a column for each of the model's labels", async () => {
  const read = async (table: string) => {
    await writeFile(path.join(folder, 'flags.csv'), table);
    return readLabeledData('flags.csv', { ...options(['blue', 'green', 'red']), task: 'imageTagging' });
  };
  await assert.rejects(read('path,red,green\nimages/cat/a.png,1,1\n'), { code: 'DataInvalid', message: /"blue"/ });
  assert.equal((await read('path,red,green,blue\nimages/cat/a.png,1,0,0\n')).ids.length, 1);
});

it('missing files and incomplete rows are counted for the limit on bad samples', async () => {
  await writeFile(path.join(folder, 'gaps.csv'), 'path,label\nimages/cat/a.png,cat\ngone.png,dog\nimages/dog/b.png,\n');
  assert.deepEqual((await readLabeledData('gaps.csv', options(['cat', 'dog']))).skipped, {
    count: 2,
    classes: ['dog'],
  });
});
