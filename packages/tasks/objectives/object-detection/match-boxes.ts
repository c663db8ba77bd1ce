// Greedy matching of detections to the ground truth, as in pycocotools: in descending confidence, each detection takes
// the unmatched object with the highest IoU. The outcomes for ten IoU thresholds are stored as a bit mask.

/** Left, top, width and height, in any unit that all boxes share. */
export type Box = readonly [number, number, number, number];

export interface ScoredBox {
  readonly box: Box;
  readonly score: number;
}

export interface GroundTruthBox {
  readonly box: Box;
  /** Whether the object is a crowd or difficult. Detections that match it are neither true nor false positives. */
  readonly isIgnored: boolean;
}

/** The IoU thresholds 0.5, 0.55 … 0.95, rounded like numpy's linspace. */
export const iouThresholds: readonly number[] = Array.from({ length: 10 }, (_, i) => i * ((0.95 - 0.5) / 9) + 0.5);
/** Maximum detections per image and class. */
export const detectionsMax = 100;

export interface MatchedDetection {
  readonly score: number;
  /** A bit mask of the IoU thresholds at which the detection is a true positive. */
  readonly right: number;
  /** A bit mask of the IoU thresholds at which the detection matches an ignored object. */
  readonly ignored: number;
}

/** Matches the boxes of one class in one image. For mAP, `at` must contain ten IoU thresholds. */
export function matchBoxes(
  found: readonly ScoredBox[],
  truths: readonly GroundTruthBox[],
  at = iouThresholds,
  limit = detectionsMax,
): MatchedDetection[] {
  return matchDetections(found, truths, {
    at,
    detectionsMax: limit,
    similarityOf: ({ box }, truth) => similarityOf(box, truth),
  });
}

export interface GroundTruthFlags {
  readonly isIgnored: boolean;
  /** Set for an ignored object that is not a crowd, so that a second detection of it is a false positive. */
  readonly isNotCrowd?: boolean;
}

export interface MatchOptions<Found, True> {
  /** The similarity thresholds for matching. */
  readonly at: readonly number[];
  /** Maximum number of detections. */
  readonly detectionsMax: number;
  /** Returns the similarity of a detection and a ground-truth object, from 0 to 1. */
  similarityOf(found: Found, truth: True): number;
}

/** Matches the detections of one class in one image, with any similarity measure. */
export function matchDetections<Found extends { readonly score: number }, True extends GroundTruthFlags>(
  found: readonly Found[],
  truths: readonly True[],
  { at, detectionsMax, similarityOf }: MatchOptions<Found, True>,
): MatchedDetection[] {
  const ranked = found.toSorted((a, b) => b.score - a.score).slice(0, detectionsMax);
  const wanted = truths.toSorted((a, b) => Number(a.isIgnored) - Number(b.isIgnored));
  const ious = ranked.map((one) => wanted.map((truth) => similarityOf(one, truth)));
  const results = ranked.map(({ score }) => ({ score, right: 0, ignored: 0 }));
  for (const [bit, least] of at.entries()) {
    const taken = new Set<number>();
    for (const [index, result] of results.entries()) {
      const match = bestOf(ious[index] as number[], { wanted, taken, least });
      if (match < 0) continue;
      taken.add(match);
      if (wanted[match]?.isIgnored) result.ignored |= 1 << bit;
      else result.right |= 1 << bit;
    }
  }
  return results;
}

interface Choice {
  /** The true boxes, with ignored ones last. */
  readonly wanted: readonly GroundTruthFlags[];
  /** Indices of the ground-truth objects that are already matched. */
  readonly taken: ReadonlySet<number>;
  /** The minimum IoU or OKS for a match. */
  readonly least: number;
}

/**
 * Returns the index of the best match, or -1. An ignored object matches only if no other does, and a crowd can match
 * repeatedly.
 */
function bestOf(ious: readonly number[], { wanted, taken, least }: Choice): number {
  let [best, most] = [-1, Math.min(least, 1 - 1e-10)];
  for (const [index, { isIgnored, isNotCrowd = !isIgnored }] of wanted.entries()) {
    if (taken.has(index) && isNotCrowd) continue;
    if (best >= 0 && !wanted[best]?.isIgnored && isIgnored) break;
    const iou = ious[index] as number;
    if (iou < most) continue;
    [best, most] = [index, iou];
  }
  return best;
}

/** Returns the IoU of two boxes. For an ignored object, the denominator is the detection's area. */
function similarityOf(found: Box, { box, isIgnored }: GroundTruthBox): number {
  const common = intersection(found, box);
  return common === 0 ? 0 : common / (isIgnored ? area(found) : area(found) + area(box) - common);
}

export const area = (box: Box): number => box[2] * box[3];

export function intersection(a: Box, b: Box): number {
  const width = Math.min(a[0] + a[2], b[0] + b[2]) - Math.max(a[0], b[0]);
  const height = Math.min(a[1] + a[3], b[1] + b[3]) - Math.max(a[1], b[1]);
  return Math.max(0, width) * Math.max(0, height);
}
