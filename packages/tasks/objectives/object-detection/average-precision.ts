// Computes COCO mean average precision (mAP) from mergeable counts. Detections are grouped by class and by the IoU
// thresholds at which they match. The histogram cell is the score's float32 bit pattern, which is monotonic, so the
// counts preserve the exact precision-recall curve.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { bitsOf } from '../../evaluation/float-bits.ts';
import { meanOf } from '../../evaluation/mean.ts';
import { type SparseCounts, totalOf } from '../../evaluation/sparse-counts.ts';
import { noCounts, type Tally } from '../../evaluation/totals.ts';
import { iouThresholds, type MatchedDetection } from './match-boxes.ts';

const allThresholds = 2 ** iouThresholds.length - 1;
const prefix = 'boxes';

/** Counts the detections of one class. `objects` is the number of ground-truth objects. */
export function countBoxes(
  part: Tally,
  label: number,
  { found, objects }: { found: readonly MatchedDetection[]; objects: number },
) {
  part.count('objects', label, objects);
  for (const { score, right, ignored } of found) {
    if (ignored !== allThresholds) part.count(`${prefix} ${label} ${right} ${ignored}`, bitsOf(score));
  }
}

/** Returns each class's AP at every IoU threshold, or null for a class without ground-truth objects. */
export function averagePrecisions(
  counts: Readonly<Record<string, SparseCounts>>,
  classes: number,
): (readonly number[] | null)[] {
  const { objects = { cells: [], counts: [] } } = counts;
  const objectsByClass = new Map(objects.cells.map((cell, i) => [cell, objects.counts[i] as number]));
  const groupsByClass = Array.from({ length: classes }, (): DetectionGroup[] => []);
  for (const one of detectionGroupsIn(counts)) groupsByClass[one.label]?.push(one);
  return groupsByClass.map((found, label) => {
    const sum = objectsByClass.get(label) ?? 0;
    if (sum === 0) return null;
    return iouThresholds.map((_, index) => averagePrecision(found, 1 << index, sum));
  });
}

function* detectionGroupsIn(
  counts: Readonly<Record<string, SparseCounts>>,
): Generator<DetectionGroup & { readonly label: number }> {
  for (const [name, { cells, counts: times }] of Object.entries(counts)) {
    const [kind, label, right, ignored] = name.split(' ').map((part, i) => (i === 0 ? part : Number(part)));
    if (kind !== prefix) continue;
    const masks = { label: Number(label), right: Number(right), ignored: Number(ignored) };
    for (const [i, score] of cells.entries()) yield { score, times: times[i] as number, ...masks };
  }
}

/** Detections of one class with the same score and the same outcome at every IoU threshold. */
interface DetectionGroup {
  /** The score as the bits of a float32. */
  readonly score: number;
  /** The number of detections in the group. */
  readonly times: number;
  /** Bit masks over the IoU thresholds: `right` marks true positives, and `ignored` matches with ignored objects. */
  readonly right: number;
  readonly ignored: number;
}

/** Returns the 101-point interpolated average precision. Sorts `found` in place. */
function averagePrecision(found: DetectionGroup[], bit: number, objects: number): number {
  // Among equal scores, false positives come first, which gives the lowest AP of any image order. The order depends on
  // the IoU threshold.
  found.sort((a, b) => b.score - a.score || (a.right & bit) - (b.right & bit));
  const curve: { readonly recall: number; readonly precision: number }[] = [];
  let [right, falsePositives] = [0, 0];
  for (const one of found) {
    if (one.ignored & bit) continue;
    for (let i = 0; i < one.times; i++) {
      if (one.right & bit) right += 1;
      else falsePositives += 1;
      curve.push({ recall: right / objects, precision: right / (falsePositives + right + Number.EPSILON) });
    }
  }
  let [sum, best, at] = [0, 0, curve.length];
  for (let hundredth = 100; hundredth >= 0; hundredth--) {
    while (at > 0 && (curve[at - 1]?.recall ?? 0) >= hundredth * 0.01) {
      at -= 1;
      best = Math.max(best, curve[at]?.precision ?? 0);
    }
    sum += best;
  }
  return sum / 101;
}

/** Returns the number of ground-truth objects per class. */
export function objectsOf({ counts }: Pick<EvaluationSums, 'counts'>, classes: number): number[] {
  const { cells, counts: times } = counts.objects ?? noCounts;
  return Array.from({ length: classes }, (_, label) => times[cells.indexOf(label)] ?? 0);
}

export interface BoxMetrics {
  /** mAP over IoU thresholds 0.5 to 0.95, the primary COCO metric. */
  readonly map: number;
  readonly map50: number;
}

export function boxMetrics(precisions: readonly (readonly number[] | null)[]): BoxMetrics {
  const known = precisions.filter((one) => one !== null);
  return { map: meanOf(known.flat()), map50: meanOf(known.map(([first = 0]) => first)) };
}

/** Returns the total number of detections, for validating trainers' reports. */
export function detectionCount(counts: Readonly<Record<string, SparseCounts>>): number {
  return Object.entries(counts).reduce(
    (sum, [name, one]) => sum + (name.startsWith(`${prefix} `) ? totalOf(one) : 0),
    0,
  );
}
