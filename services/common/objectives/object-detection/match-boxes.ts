// Greedy matching of detections to the ground truth, as in pycocotools: in descending confidence, each detection takes
// the unmatched object with the highest IoU. The outcomes for ten IoU thresholds are stored as a bit mask.

/** Left, top, width and height, in any unit that all boxes share. */
export type Box = readonly [number, number, number, number];

export interface FoundBox {
  readonly box: Box;
  readonly score: number;
}

export interface TrueBox {
  readonly box: Box;
  /** Whether the object is a crowd or difficult. Detections that match it are neither true nor false positives. */
  readonly isIgnored: boolean;
}

/** The IoU thresholds 0.5, 0.55 … 0.95, rounded like numpy's linspace. */
export const overlaps: readonly number[] = Array.from({ length: 10 }, (_, i) => i * ((0.95 - 0.5) / 9) + 0.5);
/** Maximum detections per image and class. */
export const foundMax = 100;

export interface Judged {
  readonly score: number;
  /** A bit mask of the IoU thresholds at which the detection is a true positive. */
  readonly right: number;
  readonly ignored: number;
}

/** Matches the boxes of one class in one image. `at` must contain ten IoU thresholds. */
export function judged(found: readonly FoundBox[], truths: readonly TrueBox[], at = overlaps): Judged[] {
  return judgedBy(found, truths, { at, foundMax, overlapOf: ({ box }, truth) => overlapOf(box, truth) });
}

export interface Truth {
  readonly isIgnored: boolean;
  /** Set for an ignored object that is not a crowd, so that a second detection of it is a false positive. */
  readonly isSingle?: boolean;
}

export interface Judging<Found, True> {
  /** The similarity thresholds for matching. */
  readonly at: readonly number[];
  /** Maximum number of detections. */
  readonly foundMax: number;
  /** Returns the similarity of a detection and a ground-truth object, from 0 to 1. */
  overlapOf(found: Found, truth: True): number;
}

/** Matches the detections of one class in one image, with any similarity measure. */
export function judgedBy<Found extends { readonly score: number }, True extends Truth>(
  found: readonly Found[],
  truths: readonly True[],
  { at, foundMax, overlapOf }: Judging<Found, True>,
): Judged[] {
  const surest = found.toSorted((a, b) => b.score - a.score).slice(0, foundMax);
  const wanted = truths.toSorted((a, b) => Number(a.isIgnored) - Number(b.isIgnored));
  const shares = surest.map((one) => wanted.map((truth) => overlapOf(one, truth)));
  const results = surest.map(({ score }) => ({ score, right: 0, ignored: 0 }));
  for (const [bit, least] of at.entries()) {
    const taken = new Set<number>();
    for (const [place, result] of results.entries()) {
      const match = bestOf(shares[place] as number[], { wanted, taken, least });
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
  readonly wanted: readonly Truth[];
  readonly taken: ReadonlySet<number>;
  readonly least: number;
}

/**
 * Returns the index of the best match, or -1. An ignored object matches only if no other does, and a crowd can match
 * repeatedly.
 */
function bestOf(shares: readonly number[], { wanted, taken, least }: Choice): number {
  let [best, most] = [-1, Math.min(least, 1 - 1e-10)];
  for (const [place, { isIgnored, isSingle = !isIgnored }] of wanted.entries()) {
    if (taken.has(place) && isSingle) continue;
    if (best >= 0 && !wanted[best]?.isIgnored && isIgnored) break;
    const share = shares[place] as number;
    if (share < most) continue;
    [best, most] = [place, share];
  }
  return best;
}

/** Returns the IoU of two boxes. For an ignored object, the denominator is the detection's area. */
function overlapOf([x, y, width, height]: Box, { box, isIgnored }: TrueBox): number {
  const [left, top, trueWidth, trueHeight] = box;
  const across = Math.min(x + width, left + trueWidth) - Math.max(x, left);
  const down = Math.min(y + height, top + trueHeight) - Math.max(y, top);
  if (across <= 0 || down <= 0) return 0;
  const common = across * down;
  const area = width * height;
  return common / (isIgnored ? area : area + trueWidth * trueHeight - common);
}
