import assert from 'node:assert/strict';
import { test } from 'node:test';
import { streamingWrapper } from './streaming-wrapper.ts';

function flowed(pieces: Iterable<string>, columns: number): string {
  const flow = streamingWrapper(columns);
  return Array.from(pieces, flow.add).join('') + flow.end();
}

test('breaks lines between words, however the text comes in pieces', () => {
  const text = 'one two three four\n\n  five six seven';
  for (const pieces of [[text], text]) assert.equal(flowed(pieces, 10), 'one two\nthree four\n\n  five six\nseven\n');
  assert.equal(flowed(text, Number.POSITIVE_INFINITY), `${text}\n`);
  assert.equal(flowed('done\n', 10), 'done\n');
});

test('shows a language without spaces as it comes, two columns for a character', () => {
  assert.equal(streamingWrapper(80).add('東'.repeat(13)), '東'.repeat(13));
  assert.equal(flowed('東'.repeat(20), 30), `${'東'.repeat(15)}\n${'東'.repeat(5)}\n`);
});

for (const [what, text, expected] of [
  ['a tab reaches to the next eighth column', 'abc\tde f', 'abc\tde\nf\n'],
  ['blanks at the end of a line break nothing', 'one two    \nthree', 'one two\nthree\n'],
  ['an indented word stays on its line', '      seven', '      seven\n'],
  ['words behind a long one are whole again', 'abcdefghijkl one three', 'abcdefghij\nkl one\nthree\n'],
] as const) {
  test(what, () => assert.equal(flowed(text, 10), expected));
}

test('a word waits until it has 24 columns', () => {
  const flow = streamingWrapper(80);
  assert.deepEqual([flow.add('a'.repeat(23)), flow.add('b')], ['', `${'a'.repeat(23)}b`]);
});
