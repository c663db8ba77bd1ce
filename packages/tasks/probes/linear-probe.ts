// Linear probe for comparing models and depths: ridge regression on standardized features. The closed-form solution has no
// learning rate or epoch count that could favor one model, and it is invariant to feature scale. Each sample is
// predicted by a head fitted on the other folds.

import { added, choleskySolve, gram, type Matrix, matmulTransposed, transposed } from './matrix.ts';
import { type RowSource, roundedGram, roundedSliceColumns } from './rounded-gram.ts';

export interface HeadSample {
  readonly features: Float32Array;
  /** The one-hot class label or the regression target. */
  readonly targets: Float64Array;
  readonly fold: number;
}

/** L2 penalties, for features scaled to a mean squared norm of 1 per sample. */
const penalties = [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30] as const;
export const defaultPenalty = 0.3;
const firstPenalty = penalties.indexOf(defaultPenalty);

export interface ProbeOptions {
  /** Awaited between chunks of work; may throw to abort. */
  readonly pause: () => Promise<void>;
  /** Set to skip the search for the penalty, which takes at least three times as many solves. */
  readonly penalty?: number;
}

/**
 * Returns out-of-fold predictions, [samples, targets]. All folds share one penalty, which is lowered or raised while
 * the squared error falls.
 */
export async function outOfFoldPredictions(
  samples: readonly HeadSample[],
  { pause, penalty }: ProbeOptions,
): Promise<Matrix> {
  const folds = await foldProblems(samples, pause);
  const predictionsAt = async (penaltyIndex: number) => {
    const l2 = penalty ?? (penalties[penaltyIndex] as number);
    const predictions = new Array<Float64Array>(samples.length);
    for (const { system, unknowns, right, heldOutRows, indices, means } of folds) {
      await pause();
      const found = matmulTransposed(heldOutRows, choleskySolve(system, l2, right, unknowns));
      for (const [i, row] of found.entries()) {
        predictions[indices[i] as number] = row.map((value, target) => value + (means[target] as number));
      }
    }
    return { step: penaltyIndex, predictions, error: squaredError(predictions, samples) };
  };
  let best = await predictionsAt(firstPenalty);
  for (const direction of penalty === undefined ? [1, -1] : []) {
    while (best.step + direction in penalties) {
      const next = await predictionsAt(best.step + direction);
      if (!(next.error < best.error)) break;
      best = next;
    }
    if (best.step !== firstPenalty) break;
  }
  return best.predictions;
}

/** The linear system for one held-out fold. Its predictions are held·x + means, where system·x = right. */
interface FoldProblem {
  /** The Gram matrix of the training folds' features (primal) or of all samples (dual), without the L2 penalty. */
  readonly system: Matrix;
  /** The training samples of a dual problem. */
  readonly unknowns?: readonly number[];
  /** The right-hand sides, one row per target. */
  readonly right: Matrix;
  /** One row per held-out sample: its features (primal), or its dot products with all samples (dual). */
  readonly heldOutRows: Matrix;
  /** Indices of the fold's samples. */
  readonly indices: readonly number[];
  /** The mean of each target over the training folds. */
  readonly means: readonly number[];
}

/**
 * Builds the dual (one unknown per sample) or primal (one per feature) problem, whichever is smaller. Both give the
 * same predictions.
 */
async function foldProblems(samples: readonly HeadSample[], pause: () => Promise<void>): Promise<FoldProblem[]> {
  const features = standardized(samples.map((sample) => sample.features));
  const targets = transposed(samples.map((sample) => sample.targets));
  const folds = [...new Set(samples.map((sample) => sample.fold))].map((fold): Fold => {
    const indices = [...samples.keys()].filter((index) => samples[index]?.fold === fold);
    const trainIndices = [...samples.keys()].filter((index) => samples[index]?.fold !== fold);
    const means = targets.map((row) => meanOf(Float64Array.from(trainIndices, (index) => row[index] as number)));
    const centered = targets.map((row, target) =>
      row.map((value, index) => (samples[index]?.fold === fold ? 0 : value - (means[target] as number))),
    );
    return { indices, trainIndices, means, centered };
  });
  return (features.columns + 1 >= features.rows ? dualProblems : primalProblems)(features, folds, pause);
}

interface Fold extends Pick<FoldProblem, 'indices' | 'means'> {
  readonly trainIndices: readonly number[];
  /** The targets minus their means, [targets, samples]. Those of the held-out samples are zero. */
  readonly centered: Matrix;
}

async function dualProblems(features: RowSource, folds: readonly Fold[], pause: () => Promise<void>) {
  const system = await samplesGram(features, pause);
  return folds.map(
    ({ indices, trainIndices, means, centered }): FoldProblem => ({
      system,
      unknowns: trainIndices,
      right: centered,
      heldOutRows: rowsAt(system, indices),
      indices,
      means,
    }),
  );
}

/** Most of the time of a wide probe is its Gram matrix. The rounding errors of many features average out. */
async function samplesGram(features: RowSource, pause: () => Promise<void>): Promise<Matrix> {
  if (features.columns < roundedSliceColumns) return gram(withBias(features), pause);
  const unbiased = await roundedGram(features, pause);
  for (const row of unbiased) for (let j = 0; j < row.length; j++) row[j] = (row[j] as number) + 1;
  return unbiased;
}

async function primalProblems(features: RowSource, folds: readonly Fold[], pause: () => Promise<void>) {
  const rows = withBias(features);
  const grams: Matrix[] = [];
  for (const { indices } of folds) {
    await pause();
    grams.push(await gram(transposed(rowsAt(rows, indices)), pause));
  }
  const [fullGram, columns] = [grams.reduce((sum, one) => added(sum, one, 1)), transposed(rows)];
  return folds.map(
    ({ indices, means, centered }, fold): FoldProblem => ({
      system: added(fullGram, grams[fold] as Matrix, -1),
      right: matmulTransposed(centered, columns),
      heldOutRows: rowsAt(rows, indices),
      indices,
      means,
    }),
  );
}

function rowsAt(matrix: Matrix, indices: readonly number[]): Matrix {
  return indices.map((index) => matrix[index] as Float64Array);
}

/** Measures how to scale each feature to zero mean and equal variance, without using labels. A constant feature becomes zero. */
export function featureScales(rows: readonly Float32Array[]): Readonly<Record<'means' | 'factors', Float64Array>> {
  const columns = rows[0]?.length ?? 0;
  const sums = new Float64Array(columns);
  for (const row of rows) for (let i = 0; i < columns; i++) sums[i] = (sums[i] as number) + (row[i] as number);
  const means = sums.map((sum) => sum / rows.length);
  const squares = new Float64Array(columns);
  for (const row of rows) {
    for (let i = 0; i < columns; i++) {
      const centered = (row[i] as number) - (means[i] as number);
      squares[i] = (squares[i] as number) + centered * centered;
    }
  }
  const varying = squares.filter((sum) => sum !== 0).length;
  const factors = squares.map((sum) => (sum === 0 ? 0 : 1 / Math.sqrt((sum / rows.length) * varying)));
  return { means, factors };
}

function standardized(rows: readonly Float32Array[]): RowSource {
  const { means, factors } = featureScales(rows);
  return {
    rows: rows.length,
    columns: means.length,
    read(index, start, target) {
      const row = rows[index] as Float32Array;
      for (let at = 0, i = start; at < target.length; at++, i++)
        target[at] = ((row[i] as number) - (means[i] as number)) * (factors[i] as number);
    },
  };
}

/** Returns the rows with a last column of ones. */
function withBias({ rows, columns, read }: RowSource): Matrix {
  return Array.from({ length: rows }, (_, index) => {
    const row = new Float64Array(columns + 1).fill(1);
    read(index, 0, row.subarray(0, columns));
    return row;
  });
}

function meanOf(values: Float64Array): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

function squaredError(predictions: Matrix, samples: readonly HeadSample[]): number {
  let sum = 0;
  for (const [index, { targets }] of samples.entries()) {
    const row = predictions[index] as Float64Array;
    for (const [i, target] of targets.entries()) sum += ((row[i] as number) - target) ** 2;
  }
  return sum;
}
