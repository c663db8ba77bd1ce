import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unitsOf } from './units.ts';

test('a group of samples with mixed classes is stratified by its most frequent class', () => {
  const samples = ['b x', 'a x', 'c', 'b x', 'b y', 'a y'].map((line, i) => {
    const [label = '', group] = line.split(' ');
    return { id: `${i}`, label, ...(group && { group }) };
  });
  const { labels, sizes, ofSamples, countsOf, hasGroups } = unitsOf(samples);
  assert.deepEqual(
    [labels, sizes, [...ofSamples]],
    [
      ['b', 'c', 'a'],
      [3, 1, 2],
      [0, 0, 1, 0, 2, 2],
    ],
  );
  assert.deepEqual(
    [0, 1].map((unit) => Object.fromEntries(countsOf(unit))),
    [{ a: 1, b: 2 }, { c: 1 }],
  );
  assert.equal(hasGroups, true);
});

test('stratification counts how often each label occurs in a group of multi-label samples', () => {
  const samples = [
    ['run', 'jump'],
    ['run', 'fall'],
  ].map((shows, i) => ({ id: `${i}`, label: '', group: 'x', shows }));
  const { countsOf } = unitsOf(samples);
  assert.deepEqual(Object.fromEntries(countsOf(0)), { run: 2, jump: 1, fall: 1 });
});
