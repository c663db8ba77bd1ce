import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sparseOf } from '../../evaluation/sparse-counts.ts';
import { confusedPairsMax, confusionOf, matrixClassesMax } from './test-details.ts';

it("confused class pairs are listed by count, each with the fraction of the true class's samples", () => {
  const matrix = [[7, 1, 2], [3, 7, 0], [0, 0, 5]]; // biome-ignore format: a matrix
  const { confusion, confusedPairs } = confusionOf(sparseOf(matrix.flat()), ['a', 'b', 'c']);
  assert.deepEqual(confusion, matrix);
  assert.deepEqual(
    confusedPairs.map(({ truth, prediction, count, share }) => [truth, prediction, count, share]),
    [
      ['b', 'a', 3, 0.3],
      ['a', 'c', 2, 0.2],
      ['a', 'b', 1, 0.1],
    ],
  );
});

it('with many classes, the confusion matrix is replaced by a bounded list of confused pairs', () => {
  const classes = Array.from({ length: 20_000 }, (_, i) => `class ${i}`);
  const cells = classes.flatMap((_, i) => [i * classes.length + ((i + 1) % classes.length), i * classes.length + 7]);
  const rising = [...new Set(cells)].sort((a, b) => a - b);
  const { confusion, confusedPairs } = confusionOf({ cells: rising, counts: rising.map(() => 1) }, classes);
  assert.deepEqual([confusion.length, confusedPairs.length], [0, confusedPairsMax]);
  const few = classes.slice(0, matrixClassesMax);
  assert.equal(confusionOf({ cells: [], counts: [] }, few).confusion.length, matrixClassesMax);
});
