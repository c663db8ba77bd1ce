import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../../test/support/golden.ts';
import { confusionText } from './confusion-text.ts';

const golden = goldenFile(import.meta.url);

test('an evaluation with few classes prints a confusion matrix with one row per true class', () => {
  const confusion = [
    [10, 2],
    [0, 7],
  ];
  golden('matrix', confusionText({ confusion, confusedPairs: [], classes: ['cat', 'dog'] }));
  assert.deepEqual(confusionText({ confusion, confusedPairs: [], classes: ['long-haired', 'dog'] }).slice(1), [
    'truth            a  b',
    'a = long-haired 10  2',
    'b = dog          .  7',
  ]);
});

test('with more than twelve classes, the ten most confused pairs replace the confusion matrix', () => {
  const classes = Array.from({ length: 13 }, (_, i) => `class ${i}`);
  const pair = (count: number) => ({ truth: 'a', prediction: 'b c', count, share: count / 200 });
  const shown = (pairs: number) =>
    confusionText({
      confusion: [],
      classes,
      confusedPairs: Array.from({ length: pairs }, (_, i) => pair(12 - i)) as never,
    });
  assert.equal(shown(1)[1], 'a  b c      12    6.0 %');
  assert.deepEqual([shown(10).length, shown(11).length, shown(12).at(-1)], [11, 12, 'and 2 other pairs']);
  golden('no errors', shown(0));
  const matrix = Array.from({ length: 12 }, () => new Array<number>(12).fill(1));
  assert.equal(confusionText({ confusion: matrix, confusedPairs: [], classes: classes.slice(1) }).length, 14);
});

test('confusion matrix columns are headed by letters if a class name exceeds five characters', () => {
  const confusion = [[10, 2], [0, 7]]; // biome-ignore format: a matrix
  const shown = (first: string) => confusionText({ confusion, confusedPairs: [], classes: [first, 'dog'] });
  assert.deepEqual([shown('horse')[1], shown('donkey')[1]], ['truth horse   dog', 'truth       a  b']);
  assert.equal(shown('x'.repeat(100))[2], `a = ${'x'.repeat(68)}… 10  2`);
});
