import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../list-samples.ts';
import { DataPath } from './data-path.ts';
import { findData, formats, supportsTables, supportsTars, writersOf } from './formats.ts';
import { splitFlags } from './joins/split-flags.ts';
import { sampleTable, tableFolder } from './tables/table-formats.ts';

type Task = Parameters<typeof modalityOf>[0];

async function listed(context: TestContext, task: Task, files: Readonly<Record<string, string | Buffer>>, name = '.') {
  const folder = await folderWith(context, files);
  const options = { of: modalityOf(task), labels: objectiveOf(task).labels };
  return (await listSamplesAt(path.join(folder, name), 'spec.data.source', options)).samples;
}

const others: readonly (readonly [what: string, name: string, found: RegExp])[] = [
  ['a folder', 'set', /^spec\.data\.source: .*\/set: found 2 \.jpg, 1 \.xml; expected objects .*: COCO, /],
  ['a file', 'set/notes.xml', /^spec\.data\.source: .*\/set: found notes\.xml; expected objects .*: /],
  ['a data.yaml', 'data.yaml', /^spec\.data\.source: .*: found data\.yaml; expected objects /],
];

for (const [what, name, message] of others) {
  test(`${what} that matches no dataset format is rejected with a description of what was found`, async (context) => {
    const files = { 'set/1.jpg': '', 'set/2.jpg': '', 'set/notes.xml': '<notes/>', 'data.yaml': '' };
    await assert.rejects(listed(context, 'objectDetection', files, name), { code: 'DataInvalid', message });
  });
}

/** What macOS puts next to each file of an archive. */
const resources = Buffer.from([0, 5, 22, 7, 0, 2, 0, 0, 0xff]);
const lists = {
  chat: { prompt: 'Who?', completion: 'Ada' },
  questionAnswering: { question: 'Who?', context: 'It is Ada', answers: { text: ['Ada'], answer_start: [6] } },
  tokenClassification: { text: 'It is Ada', entities: [[6, 9, 'PER']] },
} as const satisfies Partial<Record<Task, object>>;

for (const task of ['chat', 'questionAnswering', 'tokenClassification'] as const) {
  for (const name of ['train.jsonl', 'train.ndjson']) {
    test(`${task}: ${name} is found in a folder, and hidden files are ignored`, async (context) => {
      const files = { [name]: JSON.stringify(lists[task]), [`._${name}`]: resources };
      const samples = await listed(context, task, files);
      assert.deepEqual(
        samples.map(({ id }) => id.split(':')[0]),
        [name],
      );
    });
  }
}

for (const [task, name, files, needed] of [
  ['languageModeling', '.', { 'a.txt': '', 'b/c.txt': '' }, ['a.txt', 'b/c.txt']],
  [
    'actionDetection',
    'l.csv',
    { 'l.csv': 'path,start,end,label,video_duration\na.mp4,1,2,run,9', 'a.mp4': '', 'b.mp4': '' },
    ['a.mp4', 'l.csv'],
  ],
  ['imageClassification', 'l.csv', { 'l.csv': 'path,label\na.jpg,cat', 'a.jpg': '', 'b.jpg': '' }, ['a.jpg', 'l.csv']],
  ['chat', '.', { 'a.jsonl': '' }, ['a.jsonl']],
] as const) {
  test(`${task}: only the table and the files that it lists are selected for upload`, async (context) => {
    const folder = await folderWith(context, { ...files, 'notes.doc': '' });
    const of = { ...modalityOf(task), secondsOf: async () => null };
    const found = await findData(await DataPath.at(path.join(folder, name), 'data'), {
      of,
      labels: objectiveOf(task).labels,
    });
    assert.deepEqual(Array.from(await found.files(), (file) => path.relative(folder, file)).sort(), needed);
  });
}

test('a folder without texts is rejected with a summary of its files', async (context) => {
  await assert.rejects(listed(context, 'languageModeling', {}), /: found no file; expected \.txt/);
  await assert.rejects(listed(context, 'languageModeling', { 'a.doc': '' }), /: found no text \(1 \.doc\); expected/);
});

test('the error for an empty dataset folder lists the formats that the task supports', async (context) => {
  const dataPath = await DataPath.at(await temporaryFolder(context), 'data');
  const of = modalityOf('objectDetection');
  await assert.rejects(
    findData(dataPath, { of, labels: 'points' }),
    /found nothing; expected keypoint .*: COCO.* or YOLO/,
  );
  await assert.rejects(findData(dataPath, { of, labels: 'tags' }), /found nothing; expected a CSV\/JSONL[^:]*$/);
});

test('the supported import and export formats depend on the label type, such as classes or entities', () => {
  const kinds = Object.keys(formats) as (keyof typeof formats)[];
  assert.deepEqual(
    kinds.filter((kind) => supportsTables(kind)),
    ['classes', 'tags', 'numbers', 'none'],
  );
  assert.deepEqual(
    kinds.filter((kind) => supportsTars(kind)),
    ['classes', 'numbers', 'none'],
  );
  const namesOf = (kind: keyof typeof formats): string =>
    writersOf(kind)
      .map(({ name }) => name)
      .join(' ');
  assert.deepEqual(
    [namesOf('classes'), namesOf('entities'), namesOf('numbers')],
    ['folders csv doccano labelstudio', 'doccano conll labelstudio', ''],
  );
});

test('language modeling rejects a folder that has loose text files next to train/ and test/ subfolders', async (context) => {
  await assert.rejects(listed(context, 'languageModeling', { 'train/a.txt': '', 'test/b.txt': '', 'c.txt': '' }), {
    code: 'DataInvalid',
    message: /folders test, train are splits/,
  });
});

test('dataset formats have a fixed order of precedence, such as COCO before Pascal VOC and YOLO', () => {
  const [inTars, tables, list] = ['tar shards', tableFolder.title, sampleTable.title];
  for (const [kind, ...titles] of [
    ['classes', inTars, splitFlags.title, tables, 'one folder per class', list],
    ['numbers', inTars, tables, 'one folder per class', list],
    ['none', inTars, tables, 'texts', list],
    ['boxes', 'COCO', 'Pascal VOC', 'YOLO', 'LabelMe', 'PNG masks', 'CVAT', 'a table of boxes', 'PNG masks'],
    ['points', 'COCO', 'YOLO'],
    ['outlines', 'COCO', 'LabelMe', 'YOLO', 'CVAT'],
    ['masks', 'COCO', 'PNG masks', 'LabelMe', 'YOLO', 'Pascal VOC', 'CVAT', 'PNG masks'],
  ] as const)
    assert.deepEqual(
      formats[kind].map(({ title }) => title),
      titles,
      kind,
    );
  assert.match(formats.moments.map(({ title }) => title).join(), /ActivityNet.*Label Studio.*BORIS.*table/);
});

test('the export formats for classes and entities have the expected names and file extensions', () => {
  const reported = (kind: keyof typeof formats) =>
    writersOf(kind).map(
      ({ name, extension = '', isForTexts }) => `${name}${extension}${isForTexts ? ' of texts' : ''}`,
    );
  assert.deepEqual(reported('classes'), ['folders', 'csv.csv', 'doccano.jsonl of texts', 'labelstudio of texts']);
  assert.deepEqual(reported('entities'), ['doccano.jsonl', 'conll.conll', 'labelstudio']);
});

test('NER and question answering files are found in a folder by their common extensions', async (context) => {
  const named = (text: string, ...endings: readonly string[]) =>
    Object.fromEntries(endings.map((one) => [`a.${one}`, text]));
  for (const [task, files] of [
    ['tokenClassification', named('Ada B-PER', 'bio', 'conll', 'conll2003', 'iob', 'iob2', 'tsv', 'txt')],
    [
      'questionAnswering',
      {
        ...named(JSON.stringify(lists.questionAnswering), 'json'),
        'a.tsv': 'question\tcontext\tanswer\nWho?\tAda\tAda',
      },
    ],
  ] as const) {
    const samples = await listed(context, task, files);
    assert.deepEqual(
      samples.map(({ id }) => id.split(':')[0]),
      Object.keys(files),
    );
  }
});

test('NER texts in train.conll and test.conll go to the training and test sets', async (context) => {
  const samples = await listed(context, 'tokenClassification', {
    'test.conll': 'Ada B-PER',
    'train.conll': 'Bob B-PER',
  });
  assert.deepEqual(
    samples.map(({ set }) => set),
    ['test', 'train'],
  );
});
