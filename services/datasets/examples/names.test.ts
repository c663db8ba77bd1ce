import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { it } from 'node:test';
import { labeledTexts } from './names.ts';

const nouns = `  1 This software and database is being provided to you, the LICENSEE, by
08857405 15 n 02 Peru 0 Republic_of_Peru 0 002 @i 08561230 n 0000 #p 08880968 n 0000 | a republic in western South America
09476521 17 n 01 Amazon 0 001 @i 09434308 n 0000 | a river that rises in Peru and crosses the whole continent; "they went up the Amazon in a small boat"
08695539 15 n 01 South_America 0 001 @i 09254614 n 0000 | a continent
10945551 18 n 02 Darwin 0 Charles_Darwin 0 001 @i 10424824 n 0000 | a naturalist who wrote about the finches that he saw
08786283 15 n 01 Darwin 0 001 @i 08665504 n 0000 | a port in the north of the country; "Charles Darwin never saw the port"
`;

it('tags the entities that WordNet lists, and skips texts with unknown or ambiguous capitalized words', () => {
  const texts = labeledTexts(
    [nouns, '00001740 03 r 01 there 0 000 | in that place; "Darwin was there for a month"'],
    10,
  );
  assert.deepEqual(
    new Set(
      texts.map(({ tokens, tags }) =>
        tokens.map((word, i) => (tags[i] === 'O' ? word : `${word}/${tags[i]}`)).join(' '),
      ),
    ),
    new Set([
      'a republic in western South/B-PLACE America/I-PLACE',
      'a river that rises in Peru/B-PLACE and crosses the whole continent',
      'they went up the Amazon/B-LANDFORM in a small boat',
      'Charles/B-PERSON Darwin/I-PERSON never saw the port',
    ]),
  );
});

it('samples the same number of texts per entity type', () => {
  const kinds = labeledTexts([nouns], 1).map(({ tags }) => tags.find((tag) => tag !== 'O'));
  assert.deepEqual(kinds.toSorted(), ['B-LANDFORM', 'B-PERSON', 'B-PLACE']);
});

it('shuffles texts by the hash of their words', () => {
  const digests = labeledTexts([nouns], 10).map(({ tokens }) =>
    createHash('sha256').update(tokens.join(' ')).digest('hex'),
  );
  assert.deepEqual(digests, digests.toSorted());
});

it('uses texts of 6 to 36 words whose capitalized words are all unambiguous entities', () => {
  const more = [
    '1 15 n 01 Peru 0 001 @i 2 n 0000 | a town',
    '1 18 n 01 Texan 0 001 @ 2 n 0000 | a man',
    '1 06 n 01 Mir 0 001 @i 2 n 0000 | a ship',
  ];
  const isTaken = (text: string): boolean =>
    labeledTexts([nouns + more.join('\n'), `1 03 r 01 so 0 000 | thus; "${text}"  `], 10).some(
      ({ tokens }) => tokens.join(' ') === text,
    );
  assert.deepEqual(
    [5, 6, 36, 37].map((words) => isTaken(`${'to '.repeat(words - 1)}Peru`)),
    [false, true, true, false],
  );
  for (const other of ['Texan', 'Mir', 'Darwin', 'Lima'])
    assert.equal(isTaken(`they went to Peru with ${other}`), false, other);
  assert.equal(isTaken('they went nowhere at all today'), false);
});
