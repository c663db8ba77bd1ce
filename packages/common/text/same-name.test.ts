import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indexByName, nameKey, unifySpellings } from './same-name.ts';

const cafe = [
  'Café noir',
  'Cafe\u0301 noir',
  'Café\u00A0noir',
  ' Café  noir\t',
  '\u202ACafé noir\u202C',
  'Café\u3000noir',
  'Ca\u00ADfé\u200B \u2066no\u2060ir\u200E\u200F',
];

test('names are treated as equal if they differ only in Unicode normalization or invisible characters', () => {
  assert.deepEqual([...new Set(cafe.map(nameKey))], ['Café noir']);
  assert.equal(new Set(['a', 'A', 'ab', 'a b', '1', '01', 'å'].map(nameKey)).size, 7);
});

test('names that differ only by a trailing space are merged, and other names are left unchanged', () => {
  assert.deepEqual(unifySpellings(['b ', 'a\u0301', 'b ', 'c']), ['b ', 'a\u0301', 'b ', 'c']);
  assert.deepEqual(unifySpellings(['b ', 'b', 'b ', 'c\u00A0']), ['b', 'b', 'b', 'c\u00A0']);
});

test('a name lookup tolerates differences in Unicode form and spacing, but prefers an exact match', () => {
  const placeOf = indexByName(['x', 'Cafe\u0301', 'Café']);
  assert.deepEqual(['Café', 'Cafe\u0301', ' Café', 'X'].map(placeOf), [2, 1, 2, -1]);
  assert.equal(indexByName(['a ', ' a'])('a'), 0, 'of other spellings the first is meant');
});
