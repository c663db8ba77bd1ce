import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isTagged, readTaggedLines } from './read-tagged-lines.ts';

const read = (text: string): string[] =>
  Array.from(
    readTaggedLines(text, 'a.txt'),
    ({ line, words, tags }) => `${line}: ${words.map((word, i) => `${word}/${tags[i]}`)}`,
  );

for (const [what, text, ...sentences] of [
  ['trailing spaces', 'Ada B-PER \nsaw O \n \nRome B-LOC ', '1: Ada/B-PER,saw/O', '4: Rome/B-LOC'],
  ['"#" as a word', '# one\n# O \n# two O', '2: #/O,#/O'],
  ['a tab only before the tag', 'Ada NNP\tB-PER\nsaw VB\tO', '1: Ada/B-PER,saw/O'],
  ['words that look like word numbers', '1 O\n2 O', '1: 1/O,2/O'],
  ['a single word that is a number', '1 CD O', '1: 1/O'],
  ['word numbers, and a POS tag that looks like an entity tag', '1 Ada O B-PER\n2 saw VB O', '1: Ada/B-PER,saw/O'],
  ['tabs in only some lines', 'Ada NNP\tB-PER\nsaw\tO\nRome B-LOC', '1: Ada/B-PER,saw/O,Rome/B-LOC'],
  [
    'tabs after a -DOCSTART- line that has none',
    '-DOCSTART-\nNew York\tB-LOC\nsleeps\tO',
    '2: New York/B-LOC,sleeps/O',
  ],
  ['a comment-like word within a sentence', 'No O\n# NUMBER', '1: No/O,#/NUMBER'],
] as const) {
  test(`CoNLL lines are read with ${what}`, () => assert.deepEqual([isTagged(text), read(text)], [true, sentences]));
}

test('a space-separated line near the end of a tab-separated CoNLL file is parsed', () => {
  const sentences = read(`${'a\tO\n'.repeat(99)}\nNew York\tB-LOC\nsleeps O`);
  assert.equal(sentences[1], '101: New York/B-LOC,sleeps/O');
});

test('a malformed CoNLL line is rejected, quoting its first 40 characters', () => {
  for (const line of ['\tO', `Rome\told ${'town '.repeat(10)}`]) {
    const message = new RegExp(`^a.txt:2: found "${line.slice(0, 40)}"; `);
    assert.throws(() => read(`saw\tO\n${line}`), { code: 'DataInvalid', message });
  }
});

test('a file that starts with a tag but no word is not detected as CoNLL', () =>
  assert.equal(isTagged('O\nAda B-PER'), false));
