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
  ['includes a column without a positive value', listOf('a,b,c', ' X ,Yes,0'), 'a b c'],
  ['needs positive values to infer the task', listOf('a,b,c', ' X ,Yes,0'), 'a b', { needsPositives: true }],
  ['prefers a column of tags to columns of zeros', listOf('a,b,tags', '0,0,run'), ''],
  ['needs more than one column', listOf('a,b', '1,'), ''],
  ['skips columns with known names such as id or fold', listOf('a,id,Fold,image,text,group,end (s),,b', '1,1,1,1,1,1,1,1,1'), 'a b'],
  ['skips columns that the job uses for other purposes', listOf('a,b,c,d', '1,1,1,1'), 'a d', { columns: { text: 'b' }, group: 'c' }],
  ['is off if a column is named labels', listOf('a,b, Labels', '1,1,1'), ''],
  ['is off if the job names a label column', listOf('a,b,c', '1,1,run'), '', { columns: { label: 'c' } }],
  ['is off if a column such as topic contains classes', listOf('a,b,topic', '1,1,sport'), ''],
  ['accepts a 0/1 column with a name such as action', listOf('a,b,action', '1,1,1'), 'a b action'],
  ['tolerates one invalid value in ten cells', listOf('a,b,c', ...times(9, '1,1,1'), '1,1,?'), 'a b c'],
  ['skips a column with one invalid value in nine filled cells', listOf('a,b,c', ...times(8, '1,1,1'), '1,1,', '1,1,?'), 'a b'],
  ['accepts columns with uncertain (-1) labels', listOf('a,b', '1,1', '-1,-1.0'), 'a b'],
  ['uses the columns that the job names', listOf('a,b,c', '1,1,1'), 'a', { columns: { labels: ['a'] }, mayLackNamed: true }],
  ['runs if a secondary table lacks the named columns', listOf('a,b', '1,1'), 'a b', { columns: { labels: ['a', 'c'] }, mayLackNamed: true }],
]; // biome-ignore format: a table

for (const [what, list, labels, options] of flags) {
  test(`the detection of 0/1 indicator columns in a multi-label table ${what}`, () => {
    const { header } = withLabelColumn(list, { file, ...options });
    assert.equal(list.header.filter((name) => !header.includes(name)).join(' '), labels);
  });
}

test('label columns may contain yes/no values in several languages, such as TRUE, WAHR and oui', () => {
  const yes = '1 1.0 TRUE yes y x ✓ ✔ WAHR ja VRAI oui VERO VERDADERO sí VERDADEIRO WAAR'.split(' ');
  const no = '0 0.0 FALSE no n - FALSCH nein FAUX non FALSO não ONWAAR'.split(' ');
  const list = listOf('a,b', ...[...yes, ...no].map((word) => ` ${word},1`));
  assert.deepEqual(cellsOf(withLabelColumn(list, { file })), [
    ...times(yes.length, '["a","b"]'),
    ...times(no.length, '["b"]'),
  ]);
});

test('an empty cell is a negative in a column of marks, and a missing value in a column of 0 and 1', () => {
  assert.deepEqual(cellsOf(withLabelColumn(listOf('a,b', 'x,1', ',0'), { file })), ['["a","b"]', '[]']);
  assert.throws(() => cellsOf(withLabelColumn(listOf('a,b', '1,1', '0,0', '1,'), { file })), /list\.csv:4: .*"b"/);
});

test('0/1 indicator columns are combined into one label column, leaving other columns unchanged', () => {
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

test('the dataset summary lists the 0/1 indicator columns that are used as labels', () => {
  const ledger = new InputLedger();
  withLabelColumn(listOf('a,b,c,d,e', '1,1,1,1,1'), { file, ledger });
  assert.match(ledger.reading.labels ?? '', /columns a, b, c, d, e$/);
});

test('a column named genres or categories is detected as the label column', () => {
  const labelOf = (header: string, columns = {}) => withLabelColumn(listOf(header), { file, columns }).columns?.label;
  assert.deepEqual([labelOf('path,Categories'), labelOf('path,genres')], ['Categories', 'genres']);
  for (const other of [labelOf('tags,genres'), labelOf('tags,class'), labelOf('tags,own', { label: 'own' })])
    assert.equal(other, undefined);
});

test('the separator between multiple labels is detected from the label cells', () => {
  const separatorOf = (...cells: readonly string[]) =>
    findSeparator({ rows: cells.map((cell) => ({ values: [cell], line: 2 })), position: 0, column: 'here' });
  assert.deepEqual(
    [separatorOf('a\nb'), separatorOf(' ["a", "b"]', 'a|b'), separatorOf('3 12 ', '')],
    ['\n', '|', ' '],
  );
  assert.deepEqual([separatorOf('3', '12'), separatorOf('3 12', 'a')], [null, null]);
  assert.throws(() => separatorOf('a|b', 'c|d', 'e;f'), /here: found "\|" as in "a\|b" and ";" as in "e;f"; expected/);
});

test('a label cell is parsed as a bracketed list, as delimited labels or as a single label', () => {
  assert.deepEqual(readTags(' [3, 12, 3] ', '|'), ['3', '12']);
  assert.deepEqual(readTags('null or void', null), ['null or void']);
  assert.deepEqual([tagsInList([true, 7, ' a']), tagsInList(['a', {}])], [['true', '7', 'a'], null]);
});

const columns = { path: 0, label: 1, hasInlineSamples: false, warnings: [] };

test('unlabeled rows in a multi-label table are counted in a notice', () => {
  const warningsOf = (...lines: readonly string[]) =>
    taggedRows(listOf('path,label', ...lines), columns, { file }).notices;
  assert.deepEqual(warningsOf('a.png,run|jump', 'b.png,run'), []);
  assertMessages(warningsOf('a.png,', 'b.png,run|jump', 'c.png,'), [/ 2 rows without a label/]);
  assert.match(warningsOf('a.png,run', 'b.png,run fast').join(), /than one label; .*separator/);
});

test('in a multi-label table, rows with an empty path are not treated as rows of the same file', () => {
  const list = listOf('path,label', 'a.png,run', ',sit', ',', 'b.png,', ',fly', 'a.png,jump|run');
  const cells = ['a.png ["run","jump"]', ' ["sit"]', ' ', 'b.png []', ' ["fly"]'];
  assert.deepEqual(cellsOf(taggedRows(list, columns, { file })), cells);
});

test('in a multi-label table without ids, two rows with the same text stay separate samples', () => {
  const list = listOf('text,label', 'So good,joy', 'So good,love');
  const cells = cellsOf(taggedRows(list, { ...columns, hasInlineSamples: true }, { file }));
  assert.deepEqual(cells, ['So good ["joy"]', 'So good ["love"]']);
});
