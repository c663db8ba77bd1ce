import assert from 'node:assert/strict';
import { test } from 'node:test';
import { elideEnd, elideStart, table, widest } from './text-columns.ts';

test('text that is too wide for a table cell is truncated with an ellipsis', () => {
  for (const [text, width, atEnd, atStart] of [
    ['picture.png', 11, 'picture.png', 'picture.png'],
    ['picture.png', 10, 'picture.p…', '…cture.png'],
    ['picture.png', 1, '…', '…'],
    // Each of these characters takes two cells.
    ['漢字漢字', 8, '漢字漢字', '漢字漢字'],
    ['漢字漢字', 6, '漢字…', '…漢字'],
  ] as const) {
    assert.deepEqual([elideEnd(text, width), elideStart(text, width)], [atEnd, atStart]);
  }
  assert.deepEqual([widest([]), widest(['a', '漢字', 'abc'])], [0, 4]);
});

test('a table that is too wide shrinks its widest text column first, down to a minimum width', () => {
  const rows = [
    ['block', 'cut', 'size'],
    ['the-first-block', 'after-the-first-block', '1.5 MB'],
  ];
  for (const [columns, line] of [
    [46, 'the-first-block  after-the-first-block  1.5 MB'],
    [42, 'the-first-block  …-the-first-block  1.5 MB'],
    [38, '…e-first-block  …e-first-block  1.5 MB'],
    [20, '…first-block  …first-block  1.5 MB'],
  ] as const) {
    assert.equal(table(rows, { columns, elided: [0, 1] })[1], line);
  }
});

test('a table column is right-aligned if all its cells are numbers, dashes or empty', () => {
  const rows = [['figure', 'names'], ['-1e-3', '7'], ['–', 'x'], ['', 'y'], ['9 %', 'z']]; // biome-ignore format: a table
  assert.deepEqual(table(rows, { columns: 80, elided: [1] }), [
    'figure  names',
    ' -1e-3  7',
    '     –  x',
    '        y',
    '   9 %  z',
  ]);
});
