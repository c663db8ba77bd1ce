import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodePair, quotePair } from './text-pairs.ts';

/** One token per letter; 1 starts a sequence, 2 ends it, and 2 3 is the separator. */
const encodePart = (text: string): number[] => [...text].map((letter) => letter.charCodeAt(0));
const encoder = { encodePart, ends: [[1], [2]] as const, between: [2, 3] };

const rowOf = (sample: string, tokens: number): string => {
  const { ids, isCutOff } = encodePair(sample, tokens, encoder);
  const shown = Array.from(ids, (id) => ({ [-1]: '_', 1: '<', 2: '>', 3: '|' })[id] ?? String.fromCharCode(id)).join(
    '',
  );
  return isCutOff ? `${shown} cut off` : shown;
};

test('a text pair shares one sequence, and the longer text is truncated first', () => {
  const cases: readonly (readonly [sample: string, tokens: number, row: string])[] = [
    ['abc\nde', 10, '<abc>|de>_'],
    ['abc\nde\nf', 11, '<abc>|de\nf>'],
    ['abcdef\nuv', 10, '<abcd>|uv> cut off'],
    ['ab\nuvwxyz', 10, '<ab>|uvwx> cut off'],
    // As with longest_first in transformers, the second of two equally long texts gets the odd token.
    ['abcdef\nuvwxyz', 11, '<abc>|uvwx> cut off'],
    ['abcdefg\nuvwxyz', 11, '<abcd>|uvw> cut off'],
  ];
  for (const [sample, tokens, row] of cases) assert.equal(rowOf(sample, tokens), row);
});

test('a text pair with a missing or blank text is rejected', () => {
  for (const sample of ['abc', 'abc\n', 'abc\n  ', '\nabc', ' \nabc'])
    assert.throws(() => rowOf(sample, 10), { message: /found one text; expected two/ });
});

test('a decoded text pair is displayed with a slash between its two texts', () => {
  const ids = [...encodePair('ab\ncd', 8, encoder).ids];
  const decode = (some: readonly number[]): string => String.fromCharCode(...some.filter((id) => id > 3));
  assert.equal(quotePair(ids, { ...encoder, decode }), 'ab / cd');
  assert.equal(quotePair([1, 97, 98, 2], { ...encoder, decode }), 'ab');
  // Some tokenizers also start a sequence with their separator token.
  assert.equal(quotePair([2, 97, 2, 32, 98, 2], { between: [2], decode }), 'a / b');
});

test('encoding a text pair reports its untruncated length, including special tokens', () => {
  assert.deepEqual(
    [8, 20].map((tokens) => encodePair('abcdef\nuv', tokens, encoder).all),
    [12, 12],
  );
});
