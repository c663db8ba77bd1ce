// Precision and recall of the detections that `thaw predict` outputs, and the choice of the confidence threshold. These
// detections differ from those of mAP, which uses per-class NMS. Nothing here depends on how they were decoded.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { bitsOf, floatOfBits } from '../../evaluation/float-bits.ts';
import { addSparse, totalOf } from '../../evaluation/sparse-counts.ts';
import type { CurvePoint, OperatingPoint } from '../../evaluation/test-details.ts';
import { noCounts, type Tally } from '../../evaluation/totals.ts';
import type { ClassMatches } from './detection-task.ts';

type Counted = Pick<EvaluationSums, 'counts'>;

/** Counts one sample's detections by score, and by class at `threshold`. Bit 0 of a match is its outcome at IoU 0.5. */
export function countPredictions(part: Tally, classes: readonly ClassMatches[], threshold: number): void {
  for (const [label, { found, objects }] of classes.entries()) {
    part.count('labeled', label, objects);
    for (const { score, right, ignored } of found) {
      if (ignored & 1) continue;
      part.count(right & 1 ? 'trueScores' : 'falseScores', bitsOf(score));
      if (score < threshold) continue;
      part.count('predicted', label);
      part.count('correct', label, right & 1);
    }
  }
}

/** Returns the counts and ratios at the evaluation's threshold, for one class or for all. */
export function predictionCounts({ counts }: Counted, label?: number): Omit<OperatingPoint, 'threshold' | 'isTuned'> {
  const [labeled = 0, predicted = 0, correct = 0] = ['labeled', 'predicted', 'correct'].map((name) => {
    const byClass = counts[name] ?? noCounts;
    return label === undefined ? totalOf(byClass) : byClass.counts[byClass.cells.indexOf(label)];
  });
  return {
    precision: predicted === 0 ? null : correct / predicted,
    recall: labeled === 0 ? null : correct / labeled,
    labeled,
    predicted,
    correct,
  };
}

/** Returns one point per distinct score, in descending order. */
export function precisionRecallCurve({ counts }: Counted): CurvePoint[] {
  const { trueScores = noCounts, falseScores = noCounts, labeled = noCounts } = counts;
  const all = addSparse([trueScores, falseScores]);
  const objects = Math.max(1, totalOf(labeled));
  let [predicted, correct, next] = [0, 0, trueScores.cells.length - 1];
  return all.cells.toReversed().map((cell, i) => {
    predicted += all.counts.at(-1 - i) as number;
    if (trueScores.cells[next] === cell) correct += trueScores.counts[next--] as number;
    return { threshold: floatOfBits(cell), precision: correct / predicted, recall: correct / objects };
  });
}

/** Decoders drop scores below about this value, so no evidence supports a lower threshold. */
const thresholdMin = 0.02;
/** Keeps the logit of a saturated score finite. */
const scoreMargin = 1e-7;

/** The thresholds above `low` and up to `high`, as logits. */
interface ThresholdRange {
  readonly low: number;
  readonly high: number;
}

/**
 * Returns the median of the thresholds whose F1 is within half a standard error of the best, or undefined if no
 * detection is correct. The best threshold itself is the score of one true positive, and so overfits a small split.
 * Distances are measured between logits, because some detectors have all their scores close to 1.
 */
export function tuneConfidenceThreshold(sums: Counted): number | undefined {
  const curve = precisionRecallCurve(sums);
  const f1s = curve.map(({ precision, recall }) => (2 * precision * recall) / (precision + recall) || 0);
  const best = f1s.reduce((most, f1) => Math.max(most, f1), 0);
  if (best === 0) return undefined;
  const tolerance = Math.sqrt((best * (1 - best)) / predictionCounts(sums).labeled) / 2;
  const ranges = curve.flatMap(({ threshold }, i): ThresholdRange[] => {
    if ((f1s[i] as number) < Math.max(best - tolerance, best / 2)) return [];
    const next = curve[i + 1]?.threshold ?? Math.min(thresholdMin, threshold / 2);
    return [{ low: logit(next), high: logit(threshold) }];
  });
  return roundedMedian(ranges);
}

/** Weight of the default threshold as a prior, in validation labels. */
const priorLabels = 20;

/**
 * Shrinks a tuned threshold toward the default threshold, because a threshold tuned on few labels tends to be too high.
 * The threshold is never raised, because a weak model would then output nothing.
 */
export function shrunkThreshold(tuned: number, sums: Counted, prior: number): number {
  if (tuned <= prior) return tuned;
  const { labeled } = predictionCounts(sums);
  const blended = (labeled * logit(tuned) + priorLabels * logit(prior)) / (labeled + priorLabels);
  return Math.min(tuned, Number((1 / (1 + Math.exp(-blended))).toFixed(2)));
}

/** Returns the median of descending ranges, rounded as far as it stays inside them and close to their middle. */
function roundedMedian(ranges: readonly ThresholdRange[]): number {
  const width = ranges.reduce((sum, { low, high }) => sum + high - low, 0);
  let [middle, remaining] = [0, width / 2];
  for (const { low, high } of ranges) {
    middle = high - remaining;
    remaining -= high - low;
    if (remaining <= 0) break;
  }
  const exact = 1 / (1 + Math.exp(-middle));
  const isClose = (at: number): boolean =>
    Math.abs(at - middle) <= width / 10 && ranges.some(({ low, high }) => at > low && at < high);
  return [2, 3, 4, 5, 6, 7].map((digits) => Number(exact.toFixed(digits))).find((one) => isClose(logit(one))) ?? exact;
}

function logit(score: number): number {
  const clamped = Math.min(1 - scoreMargin, Math.max(scoreMargin, score));
  return Math.log(clamped / (1 - clamped));
}
