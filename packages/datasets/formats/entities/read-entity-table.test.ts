import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entityTableLayout, readEntityTable } from './read-entity-table.ts';

/** Reads semicolon-separated lines. */
function read(header: string, ...lines: readonly string[]) {
  const rows = lines.map((line, i) => ({ values: line.split(';'), line: i + 2 }));
  return [...readEntityTable({ header: header.split(';'), rows }, 'a.csv')];
}

test('the layout of a NER table is detected from the header row', () => {
  for (const [header, expected] of [
    ['Sentence #,Word,Tag', 'rows'],
    ['sent_id|token|ner', 'rows'],
    ['sep=;\n"Text";"Spans"', 'rows'],
    ['word\tlabel', 'lines'],
    ['word,count', null],
    ['text,id', null],
    ['id,tag', null],
  ] as const)
    assert.equal(entityTableLayout(`${header}\na\n\nb`), expected, header);
});

test('a NER table with one word per row is grouped into sentences by its sentence id', () => {
  assert.deepEqual(read('Tag;Word;sentence_id', 'O;in;1', 'old O;Rome;1', 'O;Yes;2'), [
    { line: 2, words: ['in', 'Rome'], tags: ['O', 'old O'] },
    { line: 4, words: ['Yes'], tags: ['O'] },
  ]);
});

test('a text cell that looks like a list, such as [1], is read as a string', () => {
  assert.deepEqual(
    read('Text;Entities;Answer', "[1];[{'start': 1, 'end': 2, 'label': 'X', 'sure': True}];accept", 'a;[];reject'),
    [{ line: 2, text: '[1]', names: [{ classes: ['X'], start: 1, end: 2 }], counting: 'plainCharacters' }, null],
  );
});

test('whitespace around the tags in a NER table is ignored', () => {
  assert.deepEqual(read('text;tags', '7;O', 'in Rome; O B-LOC '), [
    { line: 2, words: ['7'], tags: ['O'] },
    { line: 3, words: ['in', 'Rome'], tags: ['O', 'B-LOC'] },
  ]);
});

test('word, tag and sentence columns are recognized by their common names', () => {
  for (const header of [
    ...['words', 'token', 'tokens'].map((word) => `sentence;${word};tag`),
    ...['tags', 'ner', 'ner_tag', 'ner_tags', 'label', 'labels'].map((tag) => `sentence;word;${tag}`),
    ...['sentence_idx', 'Sentence No', 'sentence_number', 'sent_id'].map((sentence) => `${sentence};word;tag`),
  ])
    assert.deepEqual(read(header, '1;Ada;B-PER'), [{ line: 2, words: ['Ada'], tags: ['B-PER'] }], header);
});
