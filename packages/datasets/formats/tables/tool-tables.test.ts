// Tables of texts as annotation tools, other frameworks and customers' systems write them.

import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { SampleListing } from '../../sample-list.ts';
import { readTable } from '../../testing/read-table.ts';

async function read(context: TestContext, name: string, text: string, labels?: 'none'): Promise<SampleListing> {
  const folder = await folderWith(context, { [name]: text });
  const options = { of: modalityOf('textClassification'), labels };
  return readTable(path.join(folder, name), 'spec.data.source', options);
}

const labelsOf = ({ samples }: SampleListing): (readonly [id: string, label: string])[] =>
  Array.from(samples, ({ id, label }) => [id, label]);
const lines = (...objects: readonly object[]): string => objects.map((one) => `${JSON.stringify(one)}\n`).join('');

test('a label array with one element is read as a single class', async (context) => {
  const list = lines({ text: 'Hi', label: ['ham'] }, { text: 'Win', label: ['spam'] }, { text: 'New', label: [] });
  const found = await read(context, 'a.jsonl', list);
  assert.deepEqual(labelsOf(found), [
    ['a.jsonl:1', 'ham'],
    ['a.jsonl:2', 'spam'],
  ]);
  assert.match(found.warnings.join(), /1 unlabeled row .*a\.jsonl:3/);
});

test('a text with several labels is rejected in single-label classification', async (context) => {
  const message = /a\.jsonl:1: column "label" contains a list of 2 values \("ham", "new"\); expected one value/;
  await assert.rejects(read(context, 'a.jsonl', lines({ text: 'Hi', label: ['ham', 'new'] })), { message });
});

test('a chat dataset used for a plain text task is rejected with a hint to set "task: chat"', async (context) => {
  const list = lines({
    messages: [
      { role: 'user', content: 'Who?' },
      { role: 'assistant', content: 'Ada.' },
    ],
  });
  const message = /columns messages, .*task: chat.*"text"/;
  await assert.rejects(read(context, 'a.jsonl', list, 'none'), { message });
  const named = list.replace('messages', 'text');
  await assert.rejects(read(context, 'a.jsonl', named, 'none'), {
    message: /"text" .* 2 objects; .*task: chat/,
  });
});

const task = (text: string, ...answers: readonly (readonly [name: string, type: string, value: unknown])[]) => {
  const result = answers.map(([from_name, type, value]) => ({ from_name, type, value: { [type]: value } }));
  return { id: 7, data: { text }, annotations: [{ was_cancelled: true, result: [] }, { result }], meta: {} };
};

test('Label Studio choices are read as class labels', async (context) => {
  const tasks = [task('Hi', ['kind', 'choices', ['ham']]), task('Win', ['kind', 'choices', ['spam']]), task('Skipped')];
  const found = await read(context, 'a.json', JSON.stringify(tasks));
  assert.deepEqual(labelsOf(found), [
    ['a.json:1', 'ham'],
    ['a.json:1.2', 'spam'],
  ]);
  assert.equal(found.warnings.length, 1);
  const two = lines(task('Hi', ['kind', 'choices', ['ham']], ['mood', 'rating', 4]));
  const message = /column "label" contains an object with kind, mood; expected one value/;
  await assert.rejects(read(context, 'a.jsonl', two), { message });
});

test('texts that share an id in a table are grouped for the train/test split', async (context) => {
  const { samples } = await read(context, 'a.csv', 'id,text,label\n100,Hi,ham\n100,Hello,ham\n101,Win,spam\n');
  assert.deepEqual(
    Array.from(samples, ({ id, likelyGroup }) => [id, likelyGroup]),
    [
      ['a.csv:2', '100'],
      ['a.csv:3', '100'],
      ['a.csv:4', '101'],
    ],
  );
  assert.equal(samples.likelyGroupSource, 'from the column "id"');
  const unique = await read(context, 'a.csv', 'id,text,label\n100,Hi,ham\n101,Win,spam\n');
  assert.deepEqual(labelsOf(unique), [
    ['100', 'ham'],
    ['101', 'spam'],
  ]);
});

test('skipping an unlabeled text does not change the ids of later texts in a JSON array', async (context) => {
  const tasks = [{ label: 'ham' }, { label: [] }, { label: 'ham' }, { label: 'spam' }];
  const found = await read(context, 'a.json', JSON.stringify(tasks.map((one) => ({ id: 7, text: 'Hi', ...one }))));
  assert.deepEqual(labelsOf(found), [
    ['a.json:1', 'ham'],
    ['a.json:1.3', 'ham'],
    ['a.json:1.4', 'spam'],
  ]);
});

test('a space-separated video list is rejected if it names frame folders or has several labels per line', async (context) => {
  const folder = await folderWith(context, {
    'frames.txt': 'run/v0 60 0\nrun/v1 60 1\n',
    'labels.txt': 'v0.mp4 1 3\n',
  });
  const of = modalityOf('videoClassification');
  for (const [name, message] of [
    ['frames.txt', /found "run\/v0 60 0", .*folder of frames/],
    ['labels.txt', /found "v0\.mp4 1 3", .* 2 labels/],
  ] as const) {
    await assert.rejects(readTable(path.join(folder, name), 'spec.data.source', { of }), { message });
  }
});
