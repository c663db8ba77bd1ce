// The ridge probes of linear-probe.ts for datasets with more samples than features. They are fitted from sums over blocks
// of samples, so their memory does not depend on the number of samples, and they can score samples that they did not fit.

import { featureScales, type ProbeOptions } from '../linear-probe.ts';
import { added, choleskySolve, gram, type Matrix, matmulTransposed, transposed } from '../matrix.ts';

export interface FittedSamples {
  readonly labels: readonly number[];
  readonly folds: readonly number[];
  featuresAt(sample: number): Float32Array;
}

/** Returns [samples, classes] scores from the probe that has not seen the fold. */
export type FoldProbes = (fold: number, features: readonly Float32Array[]) => Matrix;

/** The number of samples that one matmul should take. */
export const blockSamples = 1024;
/** With this many samples, the error of a mean is 2% of the standard deviation. */
const scaleSamplesMax = 2048;

interface FoldSums {
  /** Xᵀ·X. */
  readonly products: Matrix;
  /** The sum of each class's rows. The last feature is 1, so it counts them. */
  readonly classSums: Matrix;
}

/** Needs samples in at least two folds. */
export async function fitFoldProbes(
  samples: FittedSamples,
  classes: number,
  { penalty, pause }: Required<ProbeOptions>,
): Promise<FoldProbes> {
  const all = [...samples.labels.keys()];
  const stride = Math.ceil(all.length / scaleSamplesMax);
  const { means, factors } = featureScales(all.filter((sample) => sample % stride === 0).map(samples.featuresAt));
  const width = means.length;
  const block = zeros(blockSamples, width + 1);
  const rowsOf = (features: readonly Float32Array[]): Matrix =>
    features.map((values, at) => {
      const row = block[at] as Float64Array;
      for (let i = 0; i < width; i++) row[i] = ((values[i] as number) - (means[i] as number)) * (factors[i] as number);
      row[width] = 1;
      return row;
    });

  const sumsOf = async (members: readonly number[]): Promise<FoldSums> => {
    const [products, classSums] = [zeros(width + 1, width + 1), zeros(classes, width + 1)];
    for (let start = 0; start < members.length; start += blockSamples) {
      await pause();
      const some = members.slice(start, start + blockSamples);
      const rows = rowsOf(some.map(samples.featuresAt));
      for (const [i, row] of (await gram(transposed(rows))).entries()) addRow(products[i], row);
      for (const [i, row] of rows.entries()) addRow(classSums[samples.labels[some[i] as number] as number], row);
    }
    return { products, classSums };
  };

  const byFold = new Map<number, FoldSums>();
  for (const fold of new Set(samples.folds))
    byFold.set(fold, await sumsOf(all.filter((one) => samples.folds[one] === fold)));
  const total = [...byFold.values()].reduce((sum, one) => combined(sum, one, 1));
  const weights = new Map<number, Matrix>();
  for (const [fold, own] of byFold) {
    await pause();
    weights.set(fold, solve(combined(total, own, -1), penalty));
  }
  byFold.clear();
  return (fold, features) => {
    if (!weights.has(fold)) weights.set(fold, solve(total, penalty));
    return matmulTransposed(rowsOf(features), weights.get(fold) as Matrix);
  };
}

/** Returns [classes, features + 1] weights. The targets are centered, so each bias then gets its class's share. */
function solve({ products, classSums }: FoldSums, penalty: number): Matrix {
  const bias = products.length - 1;
  const rowSum = products[bias] as Float64Array;
  const shares = classSums.map((sum) => (sum[bias] as number) / (rowSum[bias] as number));
  const right = classSums.map((sum, label) =>
    sum.map((value, i) => value - (shares[label] as number) * (rowSum[i] as number)),
  );
  const weights = choleskySolve(products, penalty, right);
  for (const [label, row] of weights.entries()) row[bias] = (row[bias] as number) + (shares[label] as number);
  return weights;
}

function combined(a: FoldSums, b: FoldSums, sign: 1 | -1): FoldSums {
  return { products: added(a.products, b.products, sign), classSums: added(a.classSums, b.classSums, sign) };
}

function zeros(rows: number, columns: number): Matrix {
  return Array.from({ length: rows }, () => new Float64Array(columns));
}

function addRow(target: Float64Array | undefined, row: Float64Array): void {
  const sum = target as Float64Array;
  for (let i = 0; i < row.length; i++) sum[i] = (sum[i] as number) + (row[i] as number);
}
