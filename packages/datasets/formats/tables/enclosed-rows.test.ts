import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withEnclosedRows } from './enclosed-rows.ts';
import { separatedRows } from './separated-rows.ts';

const rowsOf = (text: string, separator: string): [number, ...string[]][] =>
  Array.from(withEnclosedRows([...separatedRows(text, separator)], separator), ({ line, values }) => [line, ...values]);

const speech = [
  'text,label',
  'Ann rose.,calm',
  '"Go away!,angry',
  'Now, now.,calm',
  'And stay away!",angry',
  'Bob sat.,calm',
  'Bob cried.,angry',
];

test('stray quotation marks in two different CSV rows do not merge the rows', () => {
  const tabs = speech.map((line) => line.replace(/,(?=\w+$)/, '\t')).join('\n');
  const expected = [
    [1, 'text', 'label'],
    [2, 'Ann rose.', 'calm'],
    [3, '"Go away!', 'angry'],
    [4, 'Now, now.', 'calm'],
    [5, 'And stay away!"', 'angry'],
    [6, 'Bob sat.', 'calm'],
    [7, 'Bob cried.', 'angry'],
  ];
  assert.deepEqual(rowsOf(tabs, '\t'), expected);
  const commas = speech.join('\n').replace('Now, now.', 'Now now.');
  assert.deepEqual(
    rowsOf(commas, ','),
    expected.map((row) => row.map((value) => (value === 'Now, now.' ? 'Now now.' : value))),
  );
});

test('a quoted multi-line CSV value with commas in its lines is read as one value', () => {
  const letter = 'Dear Ann, how are you?\nWell, I hope.\nBob';
  const text = `text,label\nHello,ham\n"${letter}",ham\nWin now,spam\n`;
  assert.deepEqual(rowsOf(text, ',')[2], [3, letter, 'ham']);
});

test('a quoted multi-line CSV value is not split into rows if the label column has over 1,000 labels', () => {
  const lastOf = (values: number) => {
    const others = Array.from({ length: values }, (_, i) => `${i},Hello`);
    return rowsOf(['label,text', ...others, '1,"Go', '2,away"'].join('\n'), ',').slice(values + 1);
  };
  assert.deepEqual(lastOf(1000), [
    [1002, '1', '"Go'],
    [1003, '2', 'away"'],
  ]);
  assert.deepEqual(lastOf(1001), [[1003, '1', 'Go\n2,away']]);
});

test('a line break inside a quoted value does not start a new row in a table without labels', () => {
  assert.deepEqual(rowsOf('text\tlabel\n"Go \t x\naway"\ty', '\t').slice(1), [
    [2, '"Go', 'x'],
    [3, 'away"', 'y'],
  ]);
  assert.deepEqual(rowsOf('text\n"Go\naway"', '\t').slice(1), [[2, 'Go\naway']]);
  assert.deepEqual(rowsOf('text,note\nHi,\n"Go,\naway",', ',').slice(2), [[3, 'Go,\naway', '']]);
});

test('a quoted multi-line value stays one value if its lines do not look like table rows', () => {
  assert.deepEqual(rowsOf('text\tlabel\n"Go\tx\nfar\naway"\ty', '\t').slice(1), [[2, 'Go\tx\nfar\naway', 'y']]);
  assert.deepEqual(rowsOf('text,label\nHi,a\n"Go,b\naway",b', ',').slice(2), [[3, 'Go,b\naway', 'b']]);
  const numbered = Array.from({ length: 1003 }, (_, i) => `${i},Hello`);
  const last = rowsOf(['number,text', ...numbered, '1001,"Go', '1002,away"'].join('\n'), ',').at(-1);
  assert.deepEqual(last, [1005, '1001', 'Go\n1002,away']);
});
