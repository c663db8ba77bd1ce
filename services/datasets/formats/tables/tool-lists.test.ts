// Lists of texts as annotation tools, other frameworks and customers' systems write them.

import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { indexDataSet } from '../../index-data-set.ts';
import type { Listed } from '../../sample-list.ts';
import { readCsvList } from './csv-list.ts';

async function read(context: TestContext, name: string, text: string, labels?: 'none'): Promise<Listed> {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { [name]: text });
  const wishes = { of: modalityOf('textClassification'), labels };
  return readCsvList(path.join(folder, name), 'spec.data.source', wishes);
}

const labelsOf = ({ samples }: Listed): (readonly [id: string, label: string])[] =>
  Array.from(samples, ({ id, label }) => [id, label]);
const lines = (...objects: readonly object[]): string => objects.map((one) => `${JSON.stringify(one)}\n`).join('');

test('a class in a list of one is that class, and a text that nobody has labelled is left out by name', async (context) => {
  const list = lines({ text: 'Hi', label: ['ham'] }, { text: 'Win', label: ['spam'] }, { text: 'New', label: [] });
  const found = await read(context, 'a.jsonl', list);
  assert.deepEqual(labelsOf(found), [
    ['a.jsonl:1', 'ham'],
    ['a.jsonl:2', 'spam'],
  ]);
  assert.match(found.warnings.join(), /a\.jsonl: 1 row without a label yet, left out/);
});

test('several labels of a text are refused by name', async (context) => {
  const message = /a\.jsonl:1: column "label" holds a list of 2 values \("ham", "new"\); expected one value/;
  await assert.rejects(read(context, 'a.jsonl', lines({ text: 'Hi', label: ['ham', 'new'] })), { message });
});

test('conversations are no texts, whichever column is named', async (context) => {
  const list = lines({
    messages: [
      { role: 'user', content: 'Who?' },
      { role: 'assistant', content: 'Ada.' },
    ],
  });
  const message =
    /found columns messages, as conversations have them, which task: chat learns; expected a column "text"/;
  await assert.rejects(read(context, 'a.jsonl', list, 'none'), { message });
  const named = list.replace('messages', 'text');
  await assert.rejects(read(context, 'a.jsonl', named, 'none'), {
    message: /"text" holds a list of 2 objects; expected one text; task: chat/,
  });
});

const task = (text: string, ...answers: readonly (readonly [name: string, type: string, value: unknown])[]) => {
  const result = answers.map(([from_name, type, value]) => ({ from_name, type, value: { [type]: value } }));
  return { id: 7, data: { text }, annotations: [{ was_cancelled: true, result: [] }, { result }], meta: {} };
};

test('choices of Label Studio are labels, all in one line or not', async (context) => {
  const tasks = [task('Hi', ['kind', 'choices', ['ham']]), task('Win', ['kind', 'choices', ['spam']]), task('Skipped')];
  const found = await read(context, 'a.json', JSON.stringify(tasks));
  assert.deepEqual(labelsOf(found), [
    ['a.json:1', 'ham'],
    ['a.json:1.2', 'spam'],
  ]);
  assert.equal(found.warnings.length, 1);
  const two = lines(task('Hi', ['kind', 'choices', ['ham']], ['mood', 'rating', 4]));
  const message = /column "label" holds an object with kind, mood; expected one value/;
  await assert.rejects(read(context, 'a.jsonl', two), { message });
});

test('an id that several texts share names their group, and the line names each', async (context) => {
  const { samples } = await read(context, 'a.csv', 'id,text,label\n100,Hi,ham\n100,Hello,ham\n101,Win,spam\n');
  assert.deepEqual(
    Array.from(samples, ({ id, likelyGroup }) => [id, likelyGroup]),
    [
      ['a.csv:2', '100'],
      ['a.csv:3', '100'],
      ['a.csv:4', '101'],
    ],
  );
  assert.equal(samples.alike, 'of the column "id"');
  const unique = await read(context, 'a.csv', 'id,text,label\n100,Hi,ham\n101,Win,spam\n');
  assert.deepEqual(labelsOf(unique), [
    ['100', 'ham'],
    ['101', 'spam'],
  ]);
});

test('texts with a shared id in one line keep their places when one before them has no label', async (context) => {
  const tasks = [{ label: 'ham' }, { label: [] }, { label: 'ham' }, { label: 'spam' }];
  const found = await read(context, 'a.json', JSON.stringify(tasks.map((one) => ({ id: 7, text: 'Hi', ...one }))));
  assert.deepEqual(labelsOf(found), [
    ['a.json:1', 'ham'],
    ['a.json:1.3', 'ham'],
    ['a.json:1.4', 'spam'],
  ]);
});

test('lists of folders with frames, and of several labels, are refused as what they are', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'frames.txt': 'run/v0 60 0\nrun/v1 60 1\n', 'labels.txt': 'v0.mp4 1 3\n' });
  const of = modalityOf('videoClassification');
  for (const [name, message] of [
    ['frames.txt', /found "run\/v0 60 0", as lists of folders with frames have it; expected a path and one label/],
    ['labels.txt', /found "v0\.mp4 1 3", a path with 2 labels; expected a path and one label/],
  ] as const) {
    await assert.rejects(readCsvList(path.join(folder, name), 'spec.data.source', { of }), { message });
  }
});

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;
const rows = Array.from({ length: 40 }, (_, i) => `text ${i}é\t${i % 2 ? 'ham' : 'spam'}\tgroup ${i >> 2}`);
const table = ['text\tlabel\tgroup', ...rows].join('\n');

for (const [what, list, encoding] of [
  ['rows between two quotation marks', table.replace('text 3', '"text 3').replace('text 6é', 'text 6é"')],
  ['groups of texts', table],
  [
    'rows in two encodings',
    Buffer.concat([Buffer.from(table), Buffer.from('\ntext é\tham\tlast', 'latin1')]),
    'latin1',
  ],
] as const) {
  test(`a resumed run finds its samples by the earlier rules: ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    await writeFiles(folder, { 'list.tsv': list });
    const spec = { source: 'file:list.tsv', encoding, split, of: modalityOf('textClassification') };
    const digestBy = async (dataRules?: EarlierRules): Promise<string> => {
      const places = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache'), dataRules };
      return (await indexDataSet(spec, places)).manifest.digest;
    };
    assert.notEqual(await digestBy(), await digestBy(3));
  });
}
