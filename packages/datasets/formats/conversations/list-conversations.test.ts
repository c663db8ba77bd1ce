import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from '../../index-dataset.ts';
import { type DataSpec, listSamplesAt } from '../../list-samples.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import type { SampleReadOptions } from '../sample-format.ts';

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;
const lines = (count: number, fieldsOf: (i: number) => object): string =>
  Array.from({ length: count }, (_, i) =>
    JSON.stringify({ prompt: `Q${i}`, completion: `A${i}`, ...fieldsOf(i) }),
  ).join('\n');

/** The splits of each four conversations in a row, and the warnings. */
async function divided(context: TestContext, files: Readonly<Record<string, string>>, spec: Partial<DataSpec> = {}) {
  const folder = await folderWith(context, files);
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const source = 'file:chat.jsonl';
  const { manifest, warnings, reading } = await indexDataset(
    { source, split, of: textModality, labels: 'replies', ...spec },
    directories,
  );
  const sets = new Map<number, Set<string>>();
  for (const set of splitNames) {
    for (const id of manifest.sets[set].ids) {
      const group = (Number(id.split(':')[1]) - 1) >> 2;
      sets.set(group, (sets.get(group) ?? new Set()).add(set));
    }
  }
  return {
    torn: [...sets.values()].filter(({ size }) => size > 1).length,
    splits: reading.splits ?? '',
    warnings: warnings.join(),
  };
}

test('conversations with the same value in the group field are assigned to the same split', async (context) => {
  for (const group of [(i: number) => i >> 2, (i: number) => `text ${i >> 2}`]) {
    const { torn, splits } = await divided(context, { 'chat.jsonl': lines(80, (i) => ({ group: group(i) })) });
    assert.equal(torn, 0);
    assert.match(splits, /keeping 20 groups of conversations /);
  }
  const files = { 'chat.jsonl': lines(80, (i) => ({ source: i >> 2 })) };
  assert.ok((await divided(context, files)).torn > 0);
  const named = await divided(context, files, { split: { ...split, group: 'source' } });
  assert.deepEqual([named.torn, named.warnings], [0, '']);
  await assert.rejects(divided(context, files, { split: { ...split, group: 'text' } }), {
    message: /^spec\.data\.split\.group: .*chat\.jsonl .*"text"/,
  });
});

test('conversations in only two groups are refused', async (context) => {
  await assert.rejects(divided(context, { 'chat.jsonl': lines(40, (i) => ({ group: i < 36 ? 'a' : 'b' })) }), {
    code: 'DataInvalid',
    message: /2 groups .*data\.split\.group: path/,
  });
});

/** The lines of the conversations in the test set. */
async function tested(context: TestContext, list: string, spec: Partial<DataSpec> = {}) {
  const folder = await folderWith(context, { 'chat.jsonl': list });
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const data = { source: 'file:chat.jsonl', split, of: textModality, labels: 'replies', ...spec } as const;
  const { manifest } = await indexDataset(data, directories);
  return Array.from(manifest.sets.test.ids, (id) => Number(id.split(':')[1])).sort((a, b) => a - b);
}

const setOfLine = (i: number): string => ['Test', 'test', 'val'][i] ?? 'train';

test('conversations are assigned to splits by a field named split, or by the data.columns.split option', async (context) => {
  const usual = lines(40, (i) => ({ split: setOfLine(i) }));
  assert.deepEqual(await tested(context, usual), [1, 2]);
  const other = lines(40, (i) => ({ part: setOfLine(i) }));
  assert.deepEqual(await tested(context, other, { columns: { split: 'part' } }), [1, 2]);
});

test('a conversation with an invalid, missing or conflicting split value is rejected with its line number', async (context) => {
  for (const [fields, message] of [
    [{ split: 'spare' }, /chat\.jsonl:6: split: found "spare"; expected train, validation, test, or /],
    [{}, /chat\.jsonl:6: split: found none; expected train/],
    [{ split: 'train', topic: 0 }, /chat\.jsonl:6: group "0" .*train .*test /],
  ] as const) {
    const list = lines(40, (i) => (i === 5 ? fields : { split: setOfLine(i), topic: i }));
    await assert.rejects(tested(context, list, { split: { ...split, group: 'topic' } }), { message });
  }
});

test('conversations without an answer are skipped up to the bad sample limit', async (context) => {
  const files = { 'chat.jsonl': `${lines(19, () => ({}))}\n{"messages": [{"role": "user", "content": "Who?"}]}` };
  const { warnings } = await divided(context, files, { missingMax: 0.05 });
  assert.match(warnings, /^1 of 20 conversations has no answer.*: chat\.jsonl:20$/);
  await assert.rejects(divided(context, files, { missingMax: 0.04 }), {
    code: 'DataInvalid',
    message: /1 of 20 conversations has no answer/,
  });
});

/** The split and the group of each conversation in a folder, `-` for none. */
async function listed(
  context: TestContext,
  files: Readonly<Record<string, string>>,
  options: Partial<SampleReadOptions> = {},
) {
  const folder = await folderWith(context, files);
  const { samples } = await listSamplesAt(folder, 'data', { of: textModality, labels: 'replies', ...options });
  return samples.map(({ set = '-', group = '-' }) => `${set} ${group}`);
}

test('files named train.jsonl and test.jsonl override the split field of their conversations', async (context) => {
  const list = lines(1, () => ({ split: 'val', topic: 'a' }));
  assert.deepEqual(await listed(context, { 'test.jsonl': list, 'train.jsonl': list }, { group: 'topic' }), [
    'test a',
    'train a',
  ]);
});

test('conversations with an empty group field are not treated as one group', async (context) => {
  const files = { 'a.jsonl': lines(3, (i) => ({ split: ['test', 'train', 'val'][i], topic: i === 2 ? 'a' : '' })) };
  assert.deepEqual(await listed(context, files, { group: 'topic' }), ['test -', 'train -', 'validation a']);
  assert.deepEqual(await listed(context, files, { group: 'path' }), ['test -', 'train -', 'validation -']);
});

test('a conversation is rejected if it has an unknown role or lacks the field set in data.columns.split', async (context) => {
  await assert.rejects(listed(context, { 'a.jsonl': '{"messages": [{"role": "cat", "content": "Miaow"}]}' }), {
    message: /a\.jsonl:1: .*"cat".*; expected system/,
  });
  await assert.rejects(listed(context, { 'a.jsonl': lines(1, () => ({})) }, { columns: { split: 'part' } }), {
    message: /a\.jsonl:1: part: found none; expected train/,
  });
});

test('conversations are read from a CSV file as message lists or as prompt and answer columns', async (context) => {
  const cell = `"[{'role': 'user', 'content': 'Who?'}, {'role': 'assistant', 'content': 'Ada.'}]"`;
  for (const [table, columns] of [
    [`id,messages\n1,${cell}`, undefined],
    [`id,talk\n1,${cell}`, { text: 'talk' }],
    ['Frage,Antwort\nWho?,Ada.', { text: 'Frage', label: 'Antwort' }],
  ] as const) {
    const stored: unknown[] = [];
    const add = (text: unknown) => ({ file: 'a', offset: stored.push(text), bytes: 1 });
    await listed(context, { 'a.csv': table }, { columns, written: { add } });
    assert.deepEqual(stored, ['[{"role":"user","content":"Who?"},{"role":"assistant","content":"Ada."}]']);
  }
});

test('moving a dataset to another folder does not change how conversations are split', async (context) => {
  const list = lines(80, (i) => ({ group: i >> 1 }));
  assert.deepEqual(await tested(context, list), await tested(context, list));
});

test('every record of a chat dataset is either read with a unique id or counted as skipped', async (context) => {
  const folder = await temporaryFolder(context);
  const asked = { role: 'user', content: 'Who?' };
  const value = fc.jsonValue({ maxDepth: 2 });
  const among = (names: string) => fc.dictionary(fc.constantFrom(...names.split(' ')), value, { maxKeys: 2 });
  const record = fc.oneof(
    among('prompt completion label tools history system context reasoning').map((more) => ({
      prompt: 'Who?',
      completion: 'Ada.',
      ...more,
    })),
    among('role content tool_calls weight thinking').map((more) => ({
      messages: [asked, { role: 'assistant', content: 'Ada.', ...more }],
    })),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(record, { minLength: 1 }), fc.boolean(), async (records, isArray) => {
      const text = isArray ? JSON.stringify(records) : records.map((one) => JSON.stringify(one)).join('\n');
      await writeFiles(folder, { 'a.json': text });
      const ledger = new InputLedger({ skipsRows: true });
      const { column } = await listSamplesAt(folder, 'data', { of: textModality, labels: 'replies', ledger });
      const skipped = ledger.entries.find(({ kind }) => kind === 'row')?.count ?? 0;
      assert.equal(
        new Set(column.ids).size + column.lacking.length + column.misplaced.length + skipped,
        records.length,
      );
    }),
    { seed: 78 },
  );
});
