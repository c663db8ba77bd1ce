import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { answers as format } from './list-answers.ts';

/** The questions of a folder, with a line such as `a.csv:2 Rome` for each; `-` stands for no answer. */
async function listed(context: TestContext, files: Readonly<Record<string, string | Buffer>>, isUnlabeled = false) {
  const folder = await folderWith(context, files);
  const written: string[] = [];
  const add = (text: string) => ({ file: path.join(folder, 'texts'), offset: written.push(text), bytes: text.length });
  const found = await listSamplesAt(folder, 'data', {
    of: textModality,
    labels: 'answers',
    written: { add },
    isUnlabeled,
  });
  const lines = found.samples.map(({ id, regions }, i) => {
    const labels = unpackAnnotations(regions as Uint8Array);
    const boxes = labels.kind === 'boxes' ? labels.boxes.filter(({ isIgnored }) => !isIgnored) : [];
    return [id, ...boxes.map(({ label, edges }) => (label === 0 ? written[i]?.slice(edges[0], edges[2]) : '-'))].join(
      ' ',
    );
  });
  return { ...found, lines };
}

const asked = (...answers: readonly unknown[]): string =>
  `${JSON.stringify({ question: 'Who?', context: 'Ada and Bob', answers })}\n`;

test('questions in a table that share a context are grouped for splitting', async (context) => {
  const rows = ['Who?,Ada saw Ada,Ada,8', 'Why?,Ada saw Ada,,', 'Where?,In Rome,Rome,'];
  const { lines, samples } = await listed(context, {
    'a.csv': ['Question,Context,Answer,answer_start', ...rows].join('\n'),
  });
  assert.deepEqual(lines, ['a.csv:2 Ada', 'a.csv:3 -', 'a.csv:4 Rome']);
  assert.deepEqual(
    samples.map(({ group }) => group === samples[0]?.group),
    [true, true, false],
  );
});

test("an answer that does not occur in its context is dropped, and the question's other answers are kept", async (context) => {
  const list = asked('Ada', 'Bob') + asked('x'.repeat(41), 'Bob') + asked({ text: ' ', answer_start: 3 });
  const { lines, column } = await listed(context, { 'a.jsonl': list });
  assert.deepEqual(lines, ['a.jsonl:1 Ada Bob', 'a.jsonl:2 Bob']);
  assertMessages(
    column.misplaced.map(({ id, reason }) => `${id} ${reason}`),
    [/^a\.jsonl:2 .*"x{40}…".* 0 times/, /^a\.jsonl:3 .*empty answer/],
  );
});

test('question answering files are assigned to splits by names such as squad_train.jsonl and dev-v2.jsonl', async (context) => {
  for (const [names, sets] of [
    [
      ['dev-v2', 'squad_train', 'test'],
      ['validation', 'train', 'test'],
    ],
    [
      ['more', 'train'],
      [undefined, undefined],
    ],
    [['train'], [undefined]],
  ] as const) {
    const { samples } = await listed(context, Object.fromEntries(names.map((name) => [`${name}.jsonl`, asked('Ada')])));
    assert.deepEqual(
      samples.map(({ set }) => set),
      sets,
    );
  }
});

test('a folder without questions, and a non-UTF-8 file, are rejected', async (context) => {
  for (const [files, message] of [
    [{}, /: found nothing; expected questions: /],
    [{ 'a.jsonl': Buffer.from(asked('Zoë'), 'latin1') }, /a\.jsonl: .*UTF-8.*spec\.data\.encoding/],
  ] as const)
    await assert.rejects(listed(context, files), { code: 'DataInvalid', message });
});

test('questions without an answer field are accepted only for inference', async (context) => {
  assert.deepEqual(
    [{ question: 'Who?', context: 'Ada' }, { data: [] }, { data: {} }, { question: 'Who?', label: 'a' }].map((first) =>
      format.begins?.(first),
    ),
    [true, true, false, false],
  );
  const files = { 'a.csv': 'question,context\nWho?,Ada' };
  await assert.rejects(listed(context, files), /a\.csv:2: found a question without answers/);
  const { lines, column } = await listed(context, files, true);
  assert.deepEqual([lines, column.annotationClasses], [['a.csv:2 -'], ['answer', 'no answer']]);
});
