import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOriginalText, readText } from './read-text.ts';
import { tagsOfSequence, wordSequences } from './tag-words.ts';

/** One token per letter: its index in the alphabet. */
const encodePart = (text: string): number[] => [...text.trim()].map((letter) => letter.charCodeAt(0) - 96);
const encoder = { encodePart, ends: [[101], [102]] } as const;

test('a long text for token classification is split into sequences at word boundaries', () => {
  const rows = (tokens: number, overlap = 0) =>
    wordSequences('ab c de f', tokens, { ...encoder, overlap }).map(({ ids }) => [...ids]);
  assert.deepEqual(rows(8), [[101, 1, 2, 3, 4, 5, 6, 102]]);
  assert.deepEqual(rows(6), [
    [101, 1, 2, 3, 102, -1],
    [101, 4, 5, 6, 102, -1],
  ]);
  assert.deepEqual(rows(6, 1), [
    [101, 1, 2, 3, 102, -1],
    [101, 3, 4, 5, 6, 102],
  ]);
  // A word longer than a sequence is truncated, and a text without words gives an empty sequence.
  assert.deepEqual(
    wordSequences('abcdef', 4, encoder).map(({ ids }) => [...ids]),
    [[101, 1, 2, 102]],
  );
  assert.deepEqual(
    wordSequences('', 4, encoder).map(({ ids }) => [...ids]),
    [[101, 102, -1, -1]],
  );
});

test("only a word's first token is tagged: B- for an entity's first word, and I- for its later words", () => {
  const [row] = wordSequences('ab c de f', 8, encoder);
  const span = (label: number, start: number, end: number) =>
    ({ label, edges: [start, 0, end, 1], isIgnored: false }) as const;
  const { classes } = tagsOfSequence(row as never, [span(0, 0, 4), span(1, 5, 7)]);
  // B- tags are odd and I- tags are even; 255 is the ignore index.
  assert.deepEqual([...classes], [255, 1, 255, 2, 3, 255, 0, 255]);
});

test('a text file is decoded with the given encoding, and a blank file is rejected', () => {
  const latin = Buffer.from('né\r\n', 'latin1');
  assert.equal(readText(latin, 'windows-1252'), 'né\n');
  assert.equal(readOriginalText(latin, 'windows-1252'), 'né\r\n');
  assert.equal(readText(Buffer.from('né\rb')), 'né\nb');
  assert.throws(() => readText(latin), /found .*UTF-8.* data\.encoding/);
  assert.throws(() => readText(Buffer.from('')), /the text is empty/);
  assert.throws(() => readText(Buffer.from(' \n')), /whitespace/);
});

test('overlapping windows of a long text share fewer tokens if the next word would not fit otherwise', () => {
  assert.deepEqual(
    wordSequences('a b cde', 6, { ...encoder, overlap: 2 }).map(({ ids }) => [...ids]),
    [
      [101, 1, 2, 102, -1, -1],
      [101, 2, 3, 4, 5, 102],
    ],
  );
});

test('a word that produces no tokens is omitted from the token classification sequence', () => {
  const [row] = wordSequences('ab ~ c', 8, { ...encoder, encodePart: (text) => encodePart(text.replace('~', '')) });
  assert.deepEqual(row?.words, [
    { start: 0, end: 2, token: 1, tokens: 2 },
    { start: 5, end: 6, token: 3, tokens: 1 },
  ]);
});
