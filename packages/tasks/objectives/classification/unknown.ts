// Marks a classifier's prediction as unknown if its probability is lower than that of nearly all validation samples
// (Hendrycks and Gimpel 2017, "A baseline for detecting misclassified and out-of-distribution examples").
// A blank sample is always unknown, because it is far from all training samples and so often gets a high probability.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { type SparseCounts, totalOf } from '../../evaluation/sparse-counts.ts';
import type { TestDetails } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';

/** On average, at most one in this many new samples of the trained classes is unknown. */
const samplesPerUnknown = 20;
/** Fewer validation samples cannot keep that promise with any threshold. */
export const unknownSamplesMin = samplesPerUnknown - 1;

/** The histogram of the predicted class's probability has this many bins, of equal width. */
export const topProbabilityBins = 1000;

export function topProbabilityBin(probability: number): number {
  return Math.min(topProbabilityBins - 1, Math.floor(probability * topProbabilityBins));
}

export function isUnknown(probability: number, threshold: number): boolean {
  return topProbabilityBin(probability) < Math.round(threshold * topProbabilityBins);
}

/** The compression noise of a black video, in levels of 255. */
const blankRangeMax = 4;

/** Whether RGB bytes are one shade of gray throughout. */
export function isBlank(pixels: Uint8Array): boolean {
  let [darkest, lightest] = [255, 0];
  for (const level of pixels) {
    [darkest, lightest] = [Math.min(darkest, level), Math.max(lightest, level)];
    if (lightest - darkest > blankRangeMax) return false;
  }
  return true;
}

/**
 * A new sample is below the k-th lowest of n others with a probability of k / (n + 1), as in conformal prediction.
 * Returns undefined for too few samples.
 */
export function unknownThreshold(sums: EvaluationSums): number | undefined {
  const { cells, counts } = topProbabilities(sums);
  const rank = Math.floor((totalOf({ cells, counts }) + 1) / samplesPerUnknown);
  let seen = 0;
  for (const [i, cell] of cells.entries()) {
    seen += counts[i] as number;
    if (rank > 0 && seen >= rank) return cell / topProbabilityBins;
  }
  return undefined;
}

export function unknownDetails(sums: EvaluationSums, threshold: number | undefined): Pick<TestDetails, 'unknown'> {
  if (threshold === undefined) return {};
  const { cells, counts } = topProbabilities(sums);
  const below = counts.filter((_, i) => (cells[i] as number) < Math.round(threshold * topProbabilityBins));
  return { unknown: { threshold, count: below.reduce((sum, count) => sum + count, 0) } };
}

function topProbabilities({ counts }: EvaluationSums): SparseCounts {
  return counts.topProbability ?? noCounts;
}
