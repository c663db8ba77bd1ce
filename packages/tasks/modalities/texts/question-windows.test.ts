import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { AnswerSpan } from '@thaw/common/labels/label.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import { joinQuestion, splitQuestion } from './question-text.ts';
import { questionChunker, questionWarnings } from './question-windows.ts';

const golden = goldenFile(import.meta.url);

/** One token per letter; 1 starts a text, and 2 is the separator and end token. */
const encodePart = (text: string): number[] => [...text.trim()].map((letter) => letter.charCodeAt(0));
const cutting = {
  encodePart,
  ends: [[1], [2]] as const,
  between: [2],
  mayLack: true,
  counted: { all: 0, inWindows: 0, cutOff: 0 },
};

function cut(context: string, answer: string, tokens: number, areJudged = true) {
  const text = joinQuestion('Who?', context);
  const start = answer === '' ? 0 : text.indexOf(answer);
  const box = { label: 0, edges: [start, 0, start + answer.length, 1], isIgnored: false } as const;
  const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes: [box] });
  const rows = questionChunker({ ...cutting, tokens, areJudged })('a', Buffer.from(text), regions);
  return rows.map(({ id, bytes, regions: label }) => ({
    id,
    ids: [...new Int32Array(Uint8Array.from(bytes).buffer)],
    label: unpackAnnotations(label as Uint8Array) as AnswerSpan,
  }));
}

const lettersOf = (ids: readonly number[]): string => String.fromCharCode(...ids.filter((id) => id > 2));

test('the question precedes the context, and the answer is labeled by its start and end tokens', () => {
  const [row, ...others] = cut('It was Ada, they say.', 'Ada', 32);
  assert.ok(row);
  assert.deepEqual([row.id, others.length, row.ids[0], row.ids.at(-1)], ['a', 0, 1, -1]);
  const { first, last, right, window } = row.label;
  assert.equal(lettersOf(row.ids.slice(first, last + 1)), 'Ada');
  assert.deepEqual(
    [right, window?.question, window?.text, window?.count],
    [['Ada'], 'Who?', 'It was Ada, they say.', 1],
  );
  assert.equal(cut('It was Ada, they say.', 'Ada', 32, false)[0]?.label.window, undefined);
});

test('a long QA context is split into overlapping windows', () => {
  const context = 'one two three four five six seven eight nine ten eleven twelve';
  const rows = cut(context, 'eight nine', 32);
  assert.ok(rows.length > 2, `${rows.length} rows`);
  const windows = rows.flatMap(({ label }) => label.window ?? []);
  for (const [index, { start, text, words }] of windows.entries()) {
    assert.equal(context.slice(start, start + text.length), text);
    const [{ ids } = { ids: [] }] = rows.slice(index);
    for (const word of words) {
      assert.equal(lettersOf(ids.slice(word.token, word.token + word.tokens)), text.slice(word.start, word.end));
    }
    const next = windows[index + 1];
    if (next) assert.ok(next.start > start && next.start < start + text.length, `window ${index + 1} overlaps`);
  }
  assert.equal(windows.at(-1)?.text.endsWith('twelve'), true);
  const withAnswer = rows.filter(({ label }) => label.first > 0);
  assert.ok(withAnswer.length > 0);
  for (const { ids, label } of withAnswer) assert.equal(lettersOf(ids.slice(label.first, label.last + 1)), 'eightnine');
  for (const { label } of rows) assert.deepEqual(label.right, ['eight nine']);
});

test('the start offset of a QA context window counts an emoji as one character', () => {
  const context = '😀 one two three four 😀 five six seven eight nine ten eleven twelve';
  const windows = cut(context, 'twelve', 32).flatMap(({ label }) => label.window ?? []);
  assert.ok(windows.length > 2, `${windows.length} windows`);
  const characters = [...context];
  for (const { start, text } of windows) {
    assert.equal(characters.slice(start, start + [...text].length).join(''), text);
  }
});

test('an unanswerable question is labeled with token position 0', () => {
  const [{ label } = { label: null }] = cut('Nobody says it.', '', 32);
  assert.deepEqual([label?.first, label?.last, label?.right], [0, 0, []]);
});

test('CRLF and CR line endings in a QA context are tokenized as LF', () => {
  const read: string[] = [];
  const encodePart = (text: string): number[] => {
    read.push(text);
    return [3];
  };
  const cutter = questionChunker({ ...cutting, encodePart, tokens: 32, areJudged: true });
  cutter('a', Buffer.from(joinQuestion('Who?', 'He came.\r\nShe\rsaw.')));
  assert.deepEqual(read, ['Who?', 'He', ' came', '.', '\nShe', '\nsaw', '.']);
});

const letters = [...'abcdefghijklmnopqrst'].join(' ');

test('context windows overlap by a third of their context tokens, up to 128 tokens', () => {
  // Seven of twenty tokens are not context, so four of the other thirteen overlap.
  assert.deepEqual(
    cut(letters, '', 20).map(({ id, label: { width, window } }) => [id, width, window?.index, window?.text]),
    [
      ['a#0', 20, 0, 'a b c d e f g h i j k l m'],
      ['a#1', 20, 1, 'j k l m n o p q r s t'],
    ],
  );
  const starts = cut('a '.repeat(401), '', 407).map(({ label }) => label.window?.start);
  assert.deepEqual(starts, [0, 2 * (400 - 128)]);
});

test('the answer span is labeled in every context window that contains all of it', () => {
  for (const [context, answer, places] of [
    [letters, 'j', ['15-15', '6-6']],
    [letters, 'l m', ['17-18', '8-9']],
    [letters, 'i j', ['14-15', '0-0']],
    [letters, 'm n', ['0-0', '9-10']],
    ['by (Ada)', 'Ada', ['9-11']],
  ] as const) {
    assert.deepEqual(
      cut(context, answer, 20).map(({ label }) => `${label.first}-${label.last}`),
      places,
      answer,
    );
  }
});

test('warnings state how many questions were truncated and how many had a context too long for one sequence', () => {
  golden('windowed and truncated questions', questionWarnings({ all: 9, inWindows: 2, cutOff: 3 }, 21));
});

test('whitespace is normalized in a QA question, but preserved in its context', () => {
  assert.deepEqual(splitQuestion(joinQuestion(' Who\n came? ', ' Ada\ndid.')), {
    question: 'Who came?',
    text: ' Ada\ndid.',
    start: 10,
  });
  assert.deepEqual(splitQuestion('Who?'), { question: 'Who?', text: '', start: 4 });
});
