import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations } from '../labels/annotations.ts';
import { classCounts, classSizes, classSizesText, classSummary } from './class-counts.ts';

const textOf = (names: readonly string[], train: readonly number[]): string => {
  const labels = train.flatMap((count, label) => Array<number>(count).fill(label));
  const sets = { train: { labels }, validation: { labels: [] }, test: { labels: [...names.keys()] } };
  return classSizesText(classSizes(classCounts({ classes: names, sets })));
};

test('the class summary lists every class if there are few, and only the rarest classes if there are many', () => {
  assert.equal(textOf(['dog', 'cat'], [3, 9]), '2 classes (dog: 4, cat: 10)');
  const many = Array.from({ length: 20 }, (_, i) => `c${i}`);
  const counts = many.map((_, i) => 30 - i);
  assert.equal(
    textOf(
      many,
      many.map(() => 6),
    ),
    '20 classes of 7 samples each',
  );
  assert.equal(textOf(many, counts), '20 classes of 12 to 31 samples (fewest are c19: 12, c18: 13, c17: 14)');
});

test('per-class sample counts include an image only once, even if it has two boxes of that class', () => {
  const shows = (...labels: readonly number[]): Uint8Array => {
    const boxes = labels.map((label) => ({ label, edges: [0, 0, 1, 1], isIgnored: false }) as const);
    return packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes });
  };
  const set = (...regions: readonly Uint8Array[]) => ({ labels: regions.map(() => 0), regions: regions as never });
  const sets = { train: set(shows(0, 1, 1), shows(1)), validation: set(shows()), test: set(shows(0)) };
  assert.deepEqual(classCounts({ classes: ['cat', 'dog'], sets }), [
    { class: 'cat', train: 1, validation: 0, test: 1 },
    { class: 'dog', train: 2, validation: 0, test: 0 },
  ]);
});

test('the class summary names at most twelve classes, each truncated to 100 characters', () => {
  const counts = (names: readonly string[]) => names.map((name) => ({ class: name, train: 1, validation: 2, test: 4 }));
  const named = (length: number) => classSizes(counts(Array(length).fill('a'))).named.length;
  assert.deepEqual([named(12), named(13)], [12, 3]);
  const long = 'a'.repeat(100);
  assert.deepEqual(classSummary(counts([long, `${long}b`])), [`2 classes (${long}: 7, ${long}…: 7)`]);
  assert.deepEqual(classSummary([]), []);
});
