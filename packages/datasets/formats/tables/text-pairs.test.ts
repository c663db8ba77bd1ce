import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { readTable } from '../../testing/read-table.ts';
import type { TableReadOptions } from './list-rows.ts';
import { otherTexts } from './text-pairs.ts';

const rows = [
  ['Was there any rain on Monday?', 'It rained on Monday morning.', 'yes'],
  ['Was there any snow in May?', 'The sun shone all day long.', 'no'],
];

/** The samples of a table with these columns, as they are written, and the warnings about it. */
async function read(
  context: TestContext,
  header: string,
  options: Partial<TableReadOptions> = {},
  field = 'spec.data.source',
) {
  const folder = await folderWith(context, { 'list.csv': [header, ...rows.map((row) => row.join(','))].join('\n') });
  const written: string[] = [];
  const add = (text: string) => ({ file: 'texts', offset: written.push(text), bytes: text.length });
  const listed = await readTable(path.join(folder, 'list.csv'), field, {
    of: textModality,
    written: { add },
    ...options,
  });
  return { written, warnings: listed.warnings, arePairs: listed.arePairs === true };
}

const both = rows.map(([first, second]) => `${first}\n${second}`);
const firsts = rows.map(([first]) => first);
const seconds = rows.map(([, second]) => second);

for (const header of [
  'sentence1,sentence2,label',
  'Premise,Hypothesis,gold_label',
  'question,sentence,label',
  'text,text_pair,class',
]) {
  test(`${header} is read as a text pair`, async (context) => {
    const { written, warnings, arePairs } = await read(context, header);
    assert.deepEqual([written, arePairs], [both, true]);
    assert.deepEqual(warnings, []);
  });
}

test('text pair columns that the job configures explicitly are read without a warning', async (context) => {
  const named = await read(context, 'a,b,label', { columns: { text: 'b', textPair: 'a' } });
  assert.deepEqual(named, { written: rows.map(([a, b]) => `${b}\n${a}`), warnings: [], arePairs: true });
  const alone = await read(context, 'question,sentence,label', { columns: { text: 'sentence' } });
  assert.deepEqual([alone.written, alone.arePairs], [seconds, false]);
  await assert.rejects(read(context, 'text,b,label', { columns: { textPair: 'c' } }), /expected a column "c"/);
});

test('an unused column causes a warning only if it contains free text', async (context) => {
  const { written, warnings } = await read(context, 'text,summary,label');
  assert.deepEqual(written, firsts);
  assertMessages(warnings, [/^not used: .*"summary".*\{text: "text", textPair: "summary"\};/]);
  const values = (i: number): string[] => ['Ann Lee', `2024-05-0${i}`, `sun ${i}`, 'made by the same old machine'];
  const list = [1, 2, 3, 4, 5].map((line) => ({ values: [...values(line), `There was sun on day ${line}`], line }));
  const header = ['author', 'date', 'topic', 'source', 'note'];
  assert.deepEqual(otherTexts({ header, rows: list }, new Set()), ['note']);
});

test('inference reads one text or two per table row, matching how the model was trained', async (context) => {
  const asked = { labels: 'none', mayLackNamed: true } as const;
  const pairs = { ...asked, hasPairs: true, columns: { text: 'a', textPair: 'b' } };
  assert.deepEqual((await read(context, 'a,b,c', pairs, 'x.csv')).written, both);
  assert.deepEqual((await read(context, 'premise,hypothesis,c', pairs, 'x.csv')).written, both);
  assert.deepEqual(
    (await read(context, 'question,sentence,c', { ...asked, hasPairs: false }, 'x.csv')).written,
    seconds,
  );
  await assert.rejects(read(context, 'text,c,label', pairs, 'x.csv'), /expected a column "text_pair"/);
});

test('a text pair whose second text is an array is rejected, naming the column', async (context) => {
  const folder = await temporaryFolder(context);
  const pair = { question: 'Was there any rain?', answer: ['It rained.', 'Yes.'], label: 'yes' };
  await writeFiles(folder, { 'list.jsonl': JSON.stringify(pair) });
  const message =
    /list\.jsonl:1: column "answer" contains a list of 2 values \("It rained\.", "Yes\."\); expected one value/;
  await assert.rejects(readTable(path.join(folder, 'list.jsonl'), 'spec.data.source', { of: textModality }), {
    message,
  });
});

test('a text pair is read even if the job configures only the column of the second text', async (context) => {
  assert.deepEqual(
    (await read(context, 'premise,hypothesis,label', { columns: { textPair: 'hypothesis' } })).written,
    both,
  );
  assert.deepEqual((await read(context, 'text,more,label', { columns: { textPair: 'more' } })).written, both);
});

test('a column is detected as free text if most of its values are distinct phrases of three or more words', () => {
  const holdsTexts = (values: readonly string[], name = 'note'): boolean =>
    otherTexts({ header: [name], rows: values.map((value, line) => ({ values: [value], line })) }, new Set()).length >
    0;
  const [rain, sun] = ['it is raining', 'the sun shines'];
  assert.deepEqual([holdsTexts([rain, sun, 'no']), holdsTexts([rain, sun, 'no', 'no'])], [true, false]);
  assert.deepEqual([holdsTexts([rain, sun, sun]), holdsTexts([rain, rain, sun, sun])], [true, false]);
  assert.equal(holdsTexts([rain, sun], ''), false, 'no job could name it');
});
