import assert from 'node:assert/strict';
import { test } from 'node:test';
import { streamingWrapper } from './streaming-wrapper.ts';

function flowed(pieces: Iterable<string>, columns: number): string {
  const flow = streamingWrapper(columns);
  return Array.from(pieces, flow.add).join('') + flow.end();
}

test('streamed text wraps between words, regardless of chunk boundaries', () => {
  const text = 'one two three four\n\n  five six seven';
  for (const pieces of [[text], text]) assert.equal(flowed(pieces, 10), 'one two\nthree four\n\n  five six\nseven\n');
  assert.equal(flowed(text, Number.POSITIVE_INFINITY), `${text}\n`);
  assert.equal(flowed('done\n', 10), 'done\n');
});

test('CJK text is streamed without waiting for a space, and counts two columns per character', () => {
  assert.equal(streamingWrapper(80).add('東'.repeat(13)), '東'.repeat(13));
  assert.equal(flowed('東'.repeat(20), 30), `${'東'.repeat(15)}\n${'東'.repeat(5)}\n`);
});

for (const [what, text, expected] of [
  ['a tab advances to the next multiple of eight columns', 'abc\tde f', 'abc\tde\nf\n'],
  ['trailing spaces cause no extra line break', 'one two    \nthree', 'one two\nthree\n'],
  ['an indented word is not wrapped away from its indentation', '      seven', '      seven\n'],
  [
    'wrapping returns to word boundaries after splitting an overlong word',
    'abcdefghijkl one three',
    'abcdefghij\nkl one\nthree\n',
  ],
] as const) {
  test(what, () => assert.equal(flowed(text, 10), expected));
}

test('streamed output prints the start of a very long word without waiting for the rest', () => {
  const flow = streamingWrapper(80);
  assert.deepEqual([flow.add('a'.repeat(23)), flow.add('b')], ['', `${'a'.repeat(23)}b`]);
});
