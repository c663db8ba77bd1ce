import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entitiesIn, tagsOf, typesIn } from './bio-tags.ts';
import { decodeEntities } from './decode-entities.ts';

const names = tagsOf(['LOC', 'PER']);

/** The entities that are read from tags, written as in conlleval: kind, first word, last word. */
function read(tags: string): string {
  const numbers = tags.split(' ').map((tag) => names.indexOf(tag));
  const kinds = ['LOC', 'PER'];
  return entitiesIn(numbers)
    .map(({ type, start, end }) => `${kinds[type]} ${start}-${end - 1}`)
    .join(', ');
}

test('BIO tags decode to the same entities as in conlleval', () => {
  assert.deepEqual(names, ['O', 'B-LOC', 'I-LOC', 'B-PER', 'I-PER']);
  for (const [tags, entities] of [
    ['O O', ''],
    ['B-PER I-PER O B-LOC', 'PER 0-1, LOC 3-3'],
    ['B-PER B-PER', 'PER 0-0, PER 1-1'],
    ['I-PER I-PER', 'PER 0-1'],
    ['B-PER I-LOC I-LOC', 'PER 0-0, LOC 1-2'],
    ['O I-LOC O I-LOC', 'LOC 1-1, LOC 3-3'],
  ] as const)
    assert.equal(read(tags), entities, tags);
});

test('a predicted entity is the text span of its words', () => {
  const words = [
    { text: 'Ada', start: 0, end: 3, token: 1 },
    { text: 'King', start: 5, end: 9, token: 3 },
    { text: '-', start: 9, end: 10, token: 4 },
    { text: 'in', start: 11, end: 13, token: 5 },
  ];
  const outputs = new Float32Array(7 * names.length);
  for (const [token, tag] of [[1, 3], [3, 4], [4, 4], [5, 0]] as const) outputs[token * names.length + tag] = 0.5; // biome-ignore format: a table
  assert.deepEqual(decodeEntities(outputs, names, words), [
    { class: 'PER', text: 'Ada King-', start: 0, end: 10, score: 0.5 },
  ]);
});

test('an entity type may have a name that looks like a BIO tag', () => {
  assert.deepEqual(typesIn(tagsOf(['WEB-PAGE', 'B-CELL'])), ['WEB-PAGE', 'B-CELL']);
});
