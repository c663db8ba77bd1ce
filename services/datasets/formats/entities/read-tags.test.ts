import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textsOfTags } from './read-tags.ts';

const read = (tags: string) => [...textsOfTags([{ line: 3, words: ['Ada', 'Lee'], tags: tags.split(' ') }], 'a.txt')];

test('words become a text, in which a name has its place in units of UTF-16', () => {
  const names = [{ classes: ['PER'], start: 4, end: 7 }];
  assert.deepEqual(read('O B-PER'), [{ line: 3, text: 'Ada Lee', names, counting: 'units' }]);
});

test('letters say where names begin and end, and the first letter of a class says nothing', () => {
  for (const [count, ...lists] of [
    [1, 'B-X I-X', 'I-X M-X', 'M-X E-X', 'B-X L-X', 'STREET STREET'],
    [2, 'I-X B-X', 'I-X S-X', 'I-X U-X', 'E-X I-X', 'L-X I-X', 'S-X I-X', 'U-X I-X', 'B-X I-Y'],
  ] as const)
    for (const tags of lists) assert.equal(read(tags)[0]?.names.length, count, tags);
});
