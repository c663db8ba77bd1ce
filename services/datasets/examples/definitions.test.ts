import assert from 'node:assert/strict';
import { it } from 'node:test';
import { chooseDefinitions, readDefinitions } from './definitions.ts';

const nouns = `  1 This software and database is being provided to you, the LICENSEE, by
02086723 05 n 03 dog 0 domestic_dog 0 Canis_familiaris 0 023 @ 02085998 n 0000 | a member of the genus Canis that has been domesticated by man; "the dog barked all night"
00007846 03 n 01 person 0 001 @ 00004475 n 0000 | a human being that is of no class here
02087122 05 n 01 dog 1 001 @ 02085998 n 0000 | a second meaning of a word that is known
07681450 13 n 02 ice_cream 0 icecream 0 002 @ 07628068 n 0000 | frozen dessert containing cream and sugar and flavoring
07681452 13 n 01 gelato 0 002 @ 07628068 n 0000 | frozen dessert containing cream and sugar and flavoring
07681451 13 n 01 pie 0 002 @ 07628068 n 0000 | dish
`;

it('reads one definition per word in the known classes, without examples', () => {
  assert.deepEqual(readDefinitions(nouns), [
    { word: 'dog', text: 'a member of the genus Canis that has been domesticated by man', label: 'animal' },
    { word: 'ice cream', text: 'frozen dessert containing cream and sugar and flavoring', label: 'food' },
  ]);
});

it('samples the same number per class, regardless of input order', () => {
  const all = Array.from({ length: 40 }, (_, i) => ({ word: `w${i}`, text: '', label: i < 30 ? 'animal' : 'food' }));
  const chosen = chooseDefinitions(all, 5);
  assert.deepEqual(chosen.map(({ label }) => label), ['animal', 'food'].flatMap((label) => Array(5).fill(label))); // biome-ignore format: one line
  assert.deepEqual(chooseDefinitions(all.toReversed(), 5), chosen);
});

it('takes definitions of 20 to 120 characters, without the whitespace at the end of their lines', () => {
  const lines = [19, 20, 120, 121].map((length) => `1 05 n 01 w${length} 0 000 | ${'x'.repeat(length)}  `);
  assert.deepEqual(
    readDefinitions(lines.join('\n')).map(({ text }) => text.length),
    [20, 120],
  );
});

it('has eight classes, by the files of WordNet', () => {
  const files = ['05', '06', '08', '13', '15', '18', '20', '27'];
  const lines = files.map((file) => `1 ${file} n 01 w${file} 0 000 | a definition in the file ${file}`);
  assert.equal(
    readDefinitions(lines.join('\n'))
      .map(({ label }) => label)
      .join(' '),
    'animal thing body food place person plant substance',
  );
});
