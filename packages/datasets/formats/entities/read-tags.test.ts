import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textsOfTags } from './read-tags.ts';

const read = (tags: string) => [...textsOfTags([{ line: 3, words: ['Ada', 'Lee'], tags: tags.split(' ') }], 'a.txt')];

test('BIO-tagged tokens are converted to a text with entity offsets in UTF-16 code units', () => {
  const names = [{ classes: ['PER'], start: 4, end: 7 }];
  assert.deepEqual(read('O B-PER'), [{ line: 3, text: 'Ada Lee', names, counting: 'units' }]);
});

test('BIO, BIOES and BILOU tag prefixes determine the entity boundaries', () => {
  for (const [count, ...lists] of [
    [1, 'B-X I-X', 'I-X M-X', 'M-X E-X', 'B-X L-X', 'STREET STREET'],
    [2, 'I-X B-X', 'I-X S-X', 'I-X U-X', 'E-X I-X', 'L-X I-X', 'S-X I-X', 'U-X I-X', 'B-X I-Y'],
  ] as const)
    for (const tags of lists) assert.equal(read(tags)[0]?.names.length, count, tags);
});
