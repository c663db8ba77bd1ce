// Formats a confusion matrix for reports: dense for few classes, and as a list of confused class pairs, which is never
// longer than the number of errors.

import { matrixOf, type SparseCounts } from '../../evaluation/sparse-counts.ts';
import type { ConfusedPair, Confusion } from '../../evaluation/test-details.ts';

/**
 * Maximum number of classes for the dense matrix. A larger one is mostly zeros, and takes a gigabyte at 10,000 classes.
 */
export const matrixClassesMax = 200;
export const confusedPairsMax = 20_000;

/** Makes the matrix and the pairs from counts, whose cells are truth * classes + prediction. */
export function confusionOf(counts: SparseCounts, classes: readonly string[]): Confusion {
  const size = classes.length;
  const totals = new Array<number>(size).fill(0);
  for (const [i, cell] of counts.cells.entries()) {
    const truth = Math.floor(cell / size);
    totals[truth] = (totals[truth] as number) + (counts.counts[i] as number);
  }
  const pairs = counts.cells.flatMap((cell, i): ConfusedPair[] => {
    const [truth, prediction, count] = [Math.floor(cell / size), cell % size, counts.counts[i] as number];
    if (truth === prediction) return [];
    const [from, to] = [classes[truth] as string, classes[prediction] as string];
    return [{ truth: from, prediction: to, count, share: count / (totals[truth] as number) }];
  });
  return {
    confusion: size <= matrixClassesMax ? matrixOf(counts, size) : [],
    confusedPairs: pairs.sort((a, b) => b.count - a.count).slice(0, confusedPairsMax),
  };
}
