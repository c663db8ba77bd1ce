import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EarlierText, isEarlierConll, parseEarlierObject, readEarlierConll } from './earlier-entities.ts';

const reported = ({ line, text, names }: EarlierText): string =>
  `${line}: ${text} (${names.map(({ name, start, end }) => `${name} ${text.slice(start, end)}`).join(', ')})`;
const refusedIn = (line: number) => ({
  code: 'DataInvalid',
  message: new RegExp(`^line ${line} .*data rules`),
});

test('CoNLL is detected from the first line that is not -DOCSTART-', () => {
  const lists = ['-DOCSTART-\n\nAda NNP B-PER', 'saw\tO', 'Ada PER\nsaw O', '-DOCSTART- O', ''];
  assert.deepEqual(lists.map(isEarlierConll), [true, true, false, false, false]);
});

test('the legacy CoNLL reader ends a sentence at an empty line or at -DOCSTART-', () => {
  const list = '-DOCSTART- O\n\nAda NNP B-PER\nLovelace NNP I-PER\nsaw VB O\n \nRome S-LOC\n-DOCSTART- O\nYes O';
  assert.deepEqual(Array.from(readEarlierConll(list), reported), [
    '3: Ada Lovelace saw (PER Ada Lovelace)',
    '7: Rome (LOC Rome)',
    '9: Yes ()',
  ]);
  assert.throws(() => [...readEarlierConll('Ada B-PER\n\nRome\n')], refusedIn(3));
});

test('the legacy NER reader joins consecutive tags such as B-X E-X into one entity', () => {
  for (const [tags, names] of [
    ['B-X E-X B-X', 'X a bb, X c'],
    ['I-X L-X O', 'X a bb'],
    ['B-X O I-X', 'X a, X c'],
    ['B-X I-Y-Z I-Y-Z', 'X a, Y-Z bb c'],
  ] as const)
    assert.equal(
      reported(parseEarlierObject({ words: ['a', 'bb', 'c'], ner_tags: tags.split(' ') }, 1)),
      `1: a bb c (${names})`,
    );
});

test('the legacy NER reader sorts entities by start offset', () => {
  const text = 'Ada saw Rome';
  const values = [
    { start: 8, end: 12, labels: ['LOC'] },
    { start: 0, end: 3, labels: ['PER', 'LOC'] },
  ];
  for (const object of [
    {
      text,
      label: [
        [8, 12, 'LOC'],
        [0, 3, 'PER'],
      ],
    },
    {
      text,
      spans: [
        { start: 8, end: 12, type: 'LOC' },
        { start_offset: 0, end_offset: 3, label: 'PER' },
      ],
    },
    { data: { text }, annotations: [{ result: values.map((value) => ({ value })) }] },
  ])
    assert.equal(reported(parseEarlierObject(object, 4)), '4: Ada saw Rome (PER Ada, LOC Rome)');
});

test('the legacy NER reader rejects a malformed JSON record with its line number', () => {
  const names = [
    [-1, 2, 'X'],
    [1, 1, 'X'],
    [0, 4, 'X'],
    [0.5, 2, 'X'],
    [0, '2', 'X'],
    [0, 2, 7],
  ];
  for (const object of [
    ...names.map((name) => ({ text: 'Ada', entities: [name] })),
    ...[{ text: 'Ada' }, { entities: [] }, { tokens: ['a'], tags: [] }, { tokens: ['a'], tags: [0] }],
    ...[{ tokens: ['a'] }, { tokens: ['a', 'b'], tags: ['O', 0] }],
  ])
    assert.throws(() => parseEarlierObject(object, 4), refusedIn(4), JSON.stringify(object));
});
