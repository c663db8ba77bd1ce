// COCO's object keypoint similarity (OKS), which stands in for the overlap of boxes where points are judged, and how
// well each kind of point is found (https://cocodataset.org/#keypoints-eval).

import type { Skeleton } from '../../data/skeleton.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import type { Tally } from '../../evaluation/totals.ts';
import type { FigureTable } from '../../results/report.ts';
import { none } from '../../text/number-text.ts';
import { fixedPointScale } from '../../wire/frames/announcement.ts';
import type { LabelledBox, Point, Pose } from '../label.ts';
import type { Measure } from '../object-detection/beside-boxes.ts';
import { type FoundBox, shownMin } from '../object-detection/found-boxes.ts';
import { hasPoints } from './point-places.ts';

/** Judges as pycocotools does, which takes twenty objects of a picture, and ignores those without labelled points. */
export function bySimilarity({ sigmas }: Skeleton): Measure {
  return {
    foundMax: 20,
    truthOf: (object) => ({ isIgnored: object.isIgnored || !hasPoints(object), isSingle: !object.isIgnored }),
    overlapOf(found, truth) {
      const known = similarities(found, truth, sigmas).filter((one) => one !== null);
      return known.reduce((sum, one) => sum + one, 0) / known.length;
    },
  };
}

/**
 * How near each found point is to the true one, from 0 to 1; null for one that nobody labelled. Of an object without any,
 * all count by their distance to its box with as much again around it.
 */
function similarities(found: LabelledBox, truth: LabelledBox, sigmas: readonly number[]): (number | null)[] {
  const { points, area } = truth.pose as Pose;
  const [left, top, right, bottom] = truth.edges;
  const beyond = (at: number, low: number, high: number): number =>
    Math.max(0, 2 * low - high - at, at - (2 * high - low));
  const isLabelled = hasPoints(truth);
  return (found.pose as Pose).points.map(([x, y], point) => {
    const [trueX, trueY, sureness] = points[point] as Point;
    if (isLabelled && sureness === 0) return null;
    const [across, down] = isLabelled ? [x - trueX, y - trueY] : [beyond(x, left, right), beyond(y, top, bottom)];
    return Math.exp(-(across ** 2 + down ** 2) / (2 * (sigmas[point] as number)) ** 2 / (area + Number.EPSILON) / 2);
  });
}

interface OfPicture {
  readonly found: readonly FoundBox[];
  readonly truths: readonly LabelledBox[];
}

/** Counts for each labelled point how near it is in the shown object that fits best; 0 where none is shown. */
export function countPoints(part: Tally, { found, truths }: OfPicture, skeleton: Skeleton): void {
  const { overlapOf, truthOf } = bySimilarity(skeleton);
  for (const truth of truths.filter((one) => !truthOf(one).isIgnored)) {
    const shown = found.filter(({ label, score }) => label === truth.label && score >= shownMin);
    const [best] = shown.toSorted((a, b) => overlapOf(b, truth) - overlapOf(a, truth));
    const near = best ? similarities(best, truth, skeleton.sigmas) : [];
    for (const [point, [, , sureness]] of (truth.pose as Pose).points.entries()) {
      if (sureness === 0) continue;
      part.count('points', point);
      part.add(`point ${point}`, near[point] ?? 0);
    }
  }
}

export function pointTable({ sums, counts }: EvaluationSums, { names }: Skeleton): FigureTable {
  const { cells = [], counts: times = [] } = counts.points ?? {};
  const rows = names.map((name, point) => {
    const labelled = times[cells.indexOf(point)] ?? 0;
    const mean = (sums[`point ${point}`] ?? 0) / fixedPointScale / labelled;
    return [name, labelled, labelled === 0 ? none : Number(mean.toFixed(3))];
  });
  return { title: 'How near each point is found, from 0 to 1', columns: ['point', 'labelled', 'mean OKS'], rows };
}
