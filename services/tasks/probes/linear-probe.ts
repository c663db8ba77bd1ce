// Linear probe for comparing models and depths: ridge regression on standardized features. The closed-form solution has no
// learning rate or epoch count that could favor one model, and it is invariant to feature scale. Each sample is
// predicted by a head fitted on the other folds.

import { choleskySolve, gram, type Matrix, matmulTransposed, transposed } from './matrix.ts';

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
    for (const { system, right, heldOutRows, indices, means } of folds) {
      await pause();
      const found = matmulTransposed(heldOutRows, choleskySolve(system, l2, right));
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
  /** The Gram matrix of the training folds, without the L2 penalty. */
  readonly system: Matrix;
  /** The right-hand sides, one row per target. */
  readonly right: Matrix;
  /** One row per held-out sample: its features (primal), or its dot products with the training samples (dual). */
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
  const rows = standardized(samples.map(({ features }) => features));
  const rowsAt = (indices: readonly number[], matrix: Matrix = rows): Matrix =>
    indices.map((index) => matrix[index] as Float64Array);
  const targets = samples.map((sample) => sample.targets);
  const isWide = (rows[0]?.length ?? 0) >= rows.length;
  const fullGram = await gram(isWide ? rows : transposed(rows), pause);
  const problems: FoldProblem[] = [];
  for (const fold of new Set(samples.map((sample) => sample.fold))) {
    await pause();
    const indices = [...samples.keys()].filter((index) => samples[index]?.fold === fold);
    const trainIndices = [...samples.keys()].filter((index) => samples[index]?.fold !== fold);
    const trainTargets = transposed(rowsAt(trainIndices, targets));
    const means = trainTargets.map(meanOf);
    const centered = trainTargets.map((row, target) => row.map((value) => value - (means[target] as number)));
    if (isWide) {
      const trainColumns = (row: Float64Array) => new Float64Array(trainIndices.map((index) => row[index] as number));
      const [system, heldOutRows] = [
        rowsAt(trainIndices, fullGram).map(trainColumns),
        rowsAt(indices, fullGram).map(trainColumns),
      ];
      problems.push({ system, right: centered, heldOutRows, indices, means });
    } else {
      const heldOutGram = await gram(transposed(rowsAt(indices)), pause);
      const system = heldOutGram.map((row, i) =>
        row.map((value, j) => ((fullGram[i] as Float64Array)[j] as number) - value),
      );
      problems.push({
        system,
        right: matmulTransposed(centered, transposed(rowsAt(trainIndices))),
        heldOutRows: rowsAt(indices),
        indices,
        means,
      });
    }
  }
  return problems;
}

/**
 * Scales each feature to zero mean and equal variance, without using labels. Drops constant features and appends a bias
 * column.
 */
function standardized(rows: readonly Float32Array[]): Matrix {
  const width = rows[0]?.length ?? 0;
  const sums = new Float64Array(width);
  for (const row of rows) for (let i = 0; i < width; i++) sums[i] = (sums[i] as number) + (row[i] as number);
  const means = sums.map((sum) => sum / rows.length);
  const squares = new Float64Array(width);
  for (const row of rows) {
    for (let i = 0; i < width; i++) {
      const centered = (row[i] as number) - (means[i] as number);
      squares[i] = (squares[i] as number) + centered * centered;
    }
  }
  const varying = [...squares.keys()].filter((i) => squares[i] !== 0);
  const factors = squares.map((sum) => 1 / Math.sqrt((sum / rows.length) * varying.length));
  return rows.map((row) => {
    const scaled = new Float64Array(varying.length + 1).fill(1);
    for (let at = 0; at < varying.length; at++) {
      const i = varying[at] as number;
      scaled[at] = ((row[i] as number) - (means[i] as number)) * (factors[i] as number);
    }
    return scaled;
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
