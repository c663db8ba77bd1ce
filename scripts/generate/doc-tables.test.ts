// Only result files may add tables to the benchmark page.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fillTables } from './doc-tables.ts';

const block = (marker: string, row = '| old |') => `<!-- ${marker} -->\n\n${row}\n\n<!-- end -->`;
const fill = (page: string, ...tables: [string, string][]) => fillTables('docs/benchmarks.md', page, new Map(tables));

test('generating the docs fails on a benchmark table that has no matching result file', () => {
  assert.throws(() => fill('Text\n\n| typed |'), /\| typed \|/);
  assert.throws(() => fill(block('generated: benchmark sft')), /benchmark sft/);
});

test("generating the docs updates a benchmark table from the benchmark's result file", () => {
  const page = block('generated: benchmark sft');
  assert.equal(fill(page, ['benchmark sft', '| new |\n']), block('generated: benchmark sft', '| new |'));
});

test('generating the docs fails if a result file lacks a value that a table shows', () => {
  const page = block('generated: benchmark sft');
  assert.throws(() => fill(page, ['benchmark sft', '| speed | NaN MB/s |\n']), /speed \| NaN/);
});
