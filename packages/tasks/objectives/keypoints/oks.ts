// COCO's object keypoint similarity (OKS), which replaces IoU in keypoint evaluation, and its mean per keypoint type
// (https://cocodataset.org/#keypoints-eval).

import type { Keypoint, LabeledBox, Pose } from '@thaw/common/labels/label.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import { none } from '@thaw/common/text/number-text.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import type { MetricTable } from '../../evaluation/test-details.ts';
import type { Tally } from '../../evaluation/totals.ts';
import type { MatchMeasure, OriginalImageMatches } from '../object-detection/extra-channels.ts';
import { defaultConfidenceThreshold } from '../object-detection/predictions.ts';
import { hasKeypoints } from './targets.ts';

/** Matches like pycocotools: at most 20 detections per image, ignoring objects without labeled keypoints. */
export function oksMeasure({ sigmas }: Skeleton): MatchMeasure {
  return {
    detectionsMax: 20,
    truthOf: (object) => ({ isIgnored: object.isIgnored || !hasKeypoints(object), isNotCrowd: !object.isIgnored }),
    similarityOf(found, truth) {
      const known = similarities(found, truth, sigmas).filter((one) => one !== null);
      return known.reduce((sum, one) => sum + one, 0) / known.length;
    },
  };
}

/**
 * Returns each keypoint's similarity from 0 to 1, or null if it is unlabeled. If an object has no labeled keypoints,
 * distances are measured to its box, enlarged by its own size on every side.
 */
function similarities(found: LabeledBox, truth: LabeledBox, sigmas: readonly number[]): (number | null)[] {
  const { points, area } = truth.pose as Pose;
  const [left, top, right, bottom] = truth.edges;
  const beyond = (at: number, low: number, high: number): number =>
    Math.max(0, 2 * low - high - at, at - (2 * high - low));
  const isLabeled = hasKeypoints(truth);
  return (found.pose as Pose).points.map(([x, y], point) => {
    const [trueX, trueY, visibility] = points[point] as Keypoint;
    if (isLabeled && visibility === 0) return null;
    const [dx, dy] = isLabeled ? [x - trueX, y - trueY] : [beyond(x, left, right), beyond(y, top, bottom)];
    return Math.exp(-(dx ** 2 + dy ** 2) / (2 * (sigmas[point] as number)) ** 2 / (area + Number.EPSILON) / 2);
  });
}

/**
 * Accumulates each labeled keypoint's similarity in the best detection above the confidence threshold, or 0 if there is
 * none.
 */
export function countKeypoints(
  part: Tally,
  { found, truths }: Pick<OriginalImageMatches, 'found' | 'truths'>,
  skeleton: Skeleton,
  threshold = defaultConfidenceThreshold,
): void {
  const { similarityOf, truthOf } = oksMeasure(skeleton);
  for (const truth of truths.filter((one) => !truthOf(one).isIgnored)) {
    const confident = found.filter(({ label, score }) => label === truth.label && score >= threshold);
    const [best] = confident.toSorted((a, b) => similarityOf(b, truth) - similarityOf(a, truth));
    const pointSimilarities = best ? similarities(best, truth, skeleton.sigmas) : [];
    for (const [point, [, , visibility]] of (truth.pose as Pose).points.entries()) {
      if (visibility === 0) continue;
      part.count('points', point);
      part.add(`point ${point}`, pointSimilarities[point] ?? 0);
    }
  }
}

export function keypointTable({ sums, counts }: EvaluationSums, { names }: Skeleton): MetricTable {
  const { cells = [], counts: times = [] } = counts.points ?? {};
  const rows = names.map((name, point) => {
    const labeled = times[cells.indexOf(point)] ?? 0;
    const mean = (sums[`point ${point}`] ?? 0) / fixedPointScale / labeled;
    return [name, labeled, labeled === 0 ? none : Number(mean.toFixed(3))];
  });
  return { title: 'Mean OKS per keypoint, from 0 to 1', columns: ['point', 'labelled', 'mean OKS'], rows };
}
