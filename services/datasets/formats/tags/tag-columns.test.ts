// Which columns of a table are labels, and how their cells are read, on rows that need no file.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMessages } from '../../testing/assert-messages.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import type { CsvRows } from '../tables/table-rows.ts';
import { type FlagOptions, withLabelColumn } from './flag-columns.ts';
import { findSeparator, readTags, tagsInList } from './read-tags.ts';
import { taggedRows } from './tagged-rows.ts';

const file = 'list.csv';

function listOf(header: string, ...lines: readonly string[]): CsvRows {
  return { header: header.split(','), rows: lines.map((line, i) => ({ values: line.split(','), line: i + 2 })) };
}

const cellsOf = ({ rows }: Pick<CsvRows, 'rows'>): string[] => Array.from(rows, ({ values }) => values.join(' '));
const times = (count: number, line: string): string[] => Array(count).fill(line);

const flags: readonly (readonly [what: string, list: CsvRows, labels: string, wishes?: Partial<FlagOptions>])[] = [
  ['two columns with crosses, and no third without any', listOf('a,b,c', ' X ,Yes,0'), 'a b'],
  ['no single column', listOf('a,b', '1,0'), ''],
  ['no columns with usual names of other things', listOf('a,id,Fold,image,text,group,end (s),,b', '1,1,1,1,1,1,1,1,1'), 'a b'],
  ['no columns that the job uses', listOf('a,b,c,d', '1,1,1,1'), 'a d', { columns: { text: 'b' }, group: 'c' }],
  ['none next to a column called labels', listOf('a,b, Labels', '1,1,1'), ''],
  ['none next to a column that the job names as label', listOf('a,b,c', '1,1,run'), '', { columns: { label: 'c' } }],
  ['none next to classes under a usual name', listOf('a,b,topic', '1,1,sport'), ''],
  ['flags under a usual name of classes', listOf('a,b,action', '1,1,1'), 'a b action'],
  ['a column with a mistake in ten cells', listOf('a,b,c', ...times(9, '1,1,1'), '1,1,?'), 'a b c'],
  ['no column with a mistake in nine filled cells', listOf('a,b,c', ...times(8, '1,1,1'), '1,1,', '1,1,?'), 'a b'],
  ['columns with uncertain labels', listOf('a,b', '1,1', '-1,-1.0'), 'a b'],
  ['those that the job names', listOf('a,b,c', '1,1,1'), 'a', { columns: { labels: ['a'] }, mayLackNamed: true }],
  ['its own in a list that may lack the named ones', listOf('a,b', '1,1'), 'a b', { columns: { labels: ['a', 'c'] }, mayLackNamed: true }],
]; // biome-ignore format: a table

for (const [what, list, labels, options] of flags) {
  test(`labels are ${what}`, () => {
    const { header } = withLabelColumn(list, { file, ...options });
    assert.equal(list.header.filter((name) => !header.includes(name)).join(' '), labels);
  });
}

test('flags are read in the languages of spreadsheets', () => {
  const yes = '1 1.0 TRUE yes y x ✓ ✔ WAHR ja VRAI oui VERO VERDADERO sí VERDADEIRO WAAR'.split(' ');
  const no = ['', ...'0 0.0 FALSE no n - FALSCH nein FAUX non FALSO não ONWAAR'.split(' ')];
  const list = listOf('a,b', ...[...yes, ...no].map((word) => ` ${word},1`));
  assert.deepEqual(cellsOf(withLabelColumn(list, { file })), [
    ...times(yes.length, '["a","b"]'),
    ...times(no.length, '["b"]'),
  ]);
});

test('other columns keep their values and arrays, and an empty row stays empty', () => {
  const rows = [
    { values: ['1', 'a.png', '1', ''], line: 1, structures: new Map([[3, [4, 5]]]) },
    { values: ['', '', '', ''], line: 2 },
  ];
  const list = withLabelColumn({ header: ['run', 'path', 'jump', 'size'], rows }, { file });
  assert.deepEqual(list.header, ['path', 'size', 'label']);
  assert.deepEqual(
    [...list.rows],
    [
      { values: ['a.png', '', '["run","jump"]'], line: 1, structures: new Map([[1, [4, 5]]]) },
      { values: ['', '', ''], line: 2, structures: new Map() },
    ],
  );
});

test('the summary names the columns that are labels', () => {
  const ledger = new InputLedger();
  withLabelColumn(listOf('a,b,c,d,e', '1,1,1,1,1'), { file, ledger });
  assert.match(ledger.reading.labels ?? '', /columns a, b, c, d, e$/);
});

test('a usual name in the plural has the labels, if no other column may have them', () => {
  const labelOf = (header: string, columns = {}) => withLabelColumn(listOf(header), { file, columns }).columns?.label;
  assert.deepEqual([labelOf('path,Categories'), labelOf('path,genres')], ['Categories', 'genres']);
  for (const other of [labelOf('tags,genres'), labelOf('tags,class'), labelOf('tags,own', { label: 'own' })])
    assert.equal(other, undefined);
});

test('the separator is detected in plain cells, and a space only between numbers', () => {
  const separatorOf = (...cells: readonly string[]) =>
    findSeparator({ rows: cells.map((cell) => ({ values: [cell], line: 2 })), position: 0, column: 'here' });
  assert.deepEqual(
    [separatorOf('a\nb'), separatorOf(' ["a", "b"]', 'a|b'), separatorOf('3 12 ', '')],
    ['\n', '|', ' '],
  );
  assert.deepEqual([separatorOf('3', '12'), separatorOf('3 12', 'a')], [null, null]);
  assert.throws(() => separatorOf('a|b', 'c|d', 'e;f'), /here: found "\|" as in "a\|b" and ";" as in "e;f"; expected/);
});

test('a cell is a bracketed list, separated labels, or one label', () => {
  assert.deepEqual(readTags(' [3, 12, 3] ', '|'), ['3', '12']);
  assert.deepEqual(readTags('null or void', null), ['null or void']);
  assert.deepEqual([tagsInList([true, 7, ' a']), tagsInList(['a', {}])], [['true', '7', 'a'], null]);
});

const columns = { path: 0, label: 1, hasInlineSamples: false, warnings: [] };

test('unlabeled rows are counted, and a single-label table gets a hint about spaces', () => {
  const warningsOf = (...lines: readonly string[]) =>
    taggedRows(listOf('path,label', ...lines), columns, { file }).notices;
  assert.deepEqual(warningsOf('a.png,run|jump', 'b.png,run'), []);
  assertMessages(warningsOf('a.png,', 'b.png,run|jump', 'c.png,'), [/ 2 rows without a label/]);
  assert.match(warningsOf('a.png,run', 'b.png,run fast').join(), /than one label; .*separator/);
});

test('rows without a file are not joined, and an empty one gets no labels', () => {
  const list = listOf('path,label', 'a.png,run', ',sit', ',', 'b.png,', ',fly', 'a.png,jump|run');
  const cells = ['a.png ["run","jump"]', ' ["sit"]', ' ', 'b.png []', ' ["fly"]'];
  assert.deepEqual(cellsOf(taggedRows(list, columns, { file })), cells);
});

test('equal texts without an id are samples of their own', () => {
  const list = listOf('text,label', 'So good,joy', 'So good,love');
  const cells = cellsOf(taggedRows(list, { ...columns, hasInlineSamples: true }, { file }));
  assert.deepEqual(cells, ['So good ["joy"]', 'So good ["love"]']);
});
