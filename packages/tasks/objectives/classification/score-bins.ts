// Histogram-based ROC AUC. Integer counts make the metric independent of the number of trainers. The 256 bins are
// logarithmic (eight per octave) and symmetric around 0.5, because confident models put nearly all probabilities close
// to 0 or 1, where equal-width bins could not separate them.

import { bitsOf } from '../../evaluation/float-bits.ts';
import { denseOf, type SparseCounts } from '../../evaluation/sparse-counts.ts';

export const scoreBins = 256;

const half = scoreBins / 2;
/** The number of low float32 bits dropped. The exponent and three mantissa bits remain as a monotonic key. */
const droppedBits = 20;
const keyOfHalf = keyOf(0.5);

/** Returns a probability's bin, monotonically. Values within 2^-17 of 0 share a bin, as do those within 2^-17 of 1. */
export function scoreBin(probability: number): number {
  return probability < 0.5 ? lowBin(probability) : scoreBins - 1 - lowBin(Math.max(0, 1 - probability));
}

function lowBin(probability: number): number {
  const below = keyOfHalf - 1 - keyOf(probability);
  return half - 1 - Math.min(half - 1, Math.max(0, below));
}

function keyOf(value: number): number {
  return bitsOf(value) >>> droppedBits;
}

/** Probabilities of each class, counted by cell class * scoreBins + bin. */
export interface ScoreHistograms {
  /** Scores of samples that belong to the class. */
  readonly positives: SparseCounts;
  /** Scores of samples that belong to other classes. */
  readonly negatives: SparseCounts;
}

/**
 * Macro-averaged one-vs-rest ROC AUC (Fawcett 2006, "An introduction to ROC analysis"): the probability that a positive
 * outscores a negative, with ties in a bin counting half. Classes without positives or negatives are skipped. Returns
 * 0.5 (chance) if none remain.
 */
export function macroAuc({ positives, negatives }: ScoreHistograms, classes: number): number {
  const [positiveCounts, negativeCounts] = [
    denseOf(positives, classes * scoreBins),
    denseOf(negatives, classes * scoreBins),
  ];
  let [sum, counted] = [0, 0];
  for (let start = 0; start < positiveCounts.length; start += scoreBins) {
    const area = areaOf(
      positiveCounts.subarray(start, start + scoreBins),
      negativeCounts.subarray(start, start + scoreBins),
    );
    if (area === null) continue;
    sum += area;
    counted += 1;
  }
  return counted === 0 ? 0.5 : sum / counted;
}

/** Returns the AUC of one class, or null if it has no positives or no negatives. */
function areaOf(positives: Float64Array, negatives: Float64Array): number | null {
  let [above, below, inClass] = [0, 0, 0];
  for (let bin = 0; bin < scoreBins; bin++) {
    const [positiveCounts, negativeCounts] = [positives[bin] as number, negatives[bin] as number];
    above += positiveCounts * (2 * below + negativeCounts);
    below += negativeCounts;
    inClass += positiveCounts;
  }
  return inClass === 0 || below === 0 ? null : above / (2 * inClass * below);
}
