// A confusion matrix in the form in which people read it: whole while there are few classes, and as the pairs that were
// taken for each other, of which there are never more than mistakes.

import { matrixOf, type SparseCounts } from '../../evaluation/sparse-counts.ts';

export interface ConfusedPair {
  /** Name of the true class; `prediction` is that of the predicted one. */
  readonly truth: string;
  readonly prediction: string;
  readonly count: number;
  /** Share among the samples of the true class. */
  readonly share: number;
}

export interface Confusion {
  /** Rows are the truth, columns the prediction, in the order of the classes; empty above matrixClassesMax classes. */
  readonly confusion: readonly (readonly number[])[];
  /** The pairs, most frequent first, then in the order of the classes; at most confusedPairsMax. */
  readonly confusedPairs: readonly ConfusedPair[];
}

/**
 * Most classes for which the matrix is given. With more it is mostly zeros, and at 10,000 classes it is a gigabyte of
 * them.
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
