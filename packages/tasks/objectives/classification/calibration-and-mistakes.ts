// Test-set diagnostics for the report: reliability diagram bins and the most confident errors. They do not affect
// training.

import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { denseOf } from '../../evaluation/sparse-counts.ts';
import type { CalibrationBin } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import { confidenceBins } from './confidence-bins.ts';

export interface Mistake {
  /** The sample's index in the split. */
  readonly sample: number;
  readonly truth: number;
  readonly prediction: number;
  /** Probability of the predicted class. */
  readonly probability: number;
}

/** Returns ten equal-width confidence bins, or none if nothing was counted under `name`. */
export function calibrationOf(
  { count: samples, counts }: EvaluationSums,
  name: 'confidence' | 'temperedConfidence',
): CalibrationBin[] {
  if (samples > 0 && !counts[name]) return [];
  const column = (of: string): Float64Array => denseOf(counts[of] ?? noCounts, confidenceBins);
  const [all, correctCounts, sums] = [column(name), column(`${name}Right`), column(`${name}Sum`)];
  return Array.from(all, (count, cell) => ({
    count,
    correct: correctCounts[cell] as number,
    confidence: count === 0 ? 0 : (sums[cell] as number) / fixedPointScale / count,
  }));
}

/** Returns the errors in descending confidence, with ties ordered by sample index. */
export function worstMistakes({ kept }: EvaluationSums): Mistake[] {
  return (kept.mistakes?.samples ?? []).map(({ sample, rank: probability, about: { truth = 0, prediction = 0 } }) => ({
    sample,
    truth,
    prediction,
    probability,
  }));
}

/**
 * Returns mean confidence (`sure`), accuracy (`right`) and expected calibration error (ECE; Guo et al. 2017). All are
 * NaN without samples.
 */
export function calibrationMetrics(cells: readonly CalibrationBin[]): {
  meanConfidence: number;
  accuracy: number;
  error: number;
} {
  const count = cells.reduce((sum, cell) => sum + cell.count, 0);
  const perSampleMean = (of: (cell: CalibrationBin) => number): number =>
    cells.reduce((sum, cell) => sum + of(cell), 0) / count;
  return {
    meanConfidence: perSampleMean((cell) => cell.confidence * cell.count),
    accuracy: perSampleMean(({ correct }) => correct),
    error: perSampleMean((cell) => Math.abs(cell.confidence * cell.count - cell.correct)),
  };
}
