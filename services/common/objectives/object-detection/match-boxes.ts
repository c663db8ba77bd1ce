// Decides which found objects are right, as pycocotools does: surest first, each takes the free truth that it overlaps
// most. That is decided for ten overlaps at once, so a found object has a bit for each of them.

/** Left, top, width and height, in any unit that all boxes share. */
export type Box = readonly [number, number, number, number];

export interface FoundBox {
  readonly box: Box;
  readonly score: number;
}

export interface TrueBox {
  readonly box: Box;
  /** Whether the object is a crowd, or one that nobody has to find: boxes in it count neither as right nor as wrong. */
  readonly isIgnored: boolean;
}

/** The overlaps at which boxes are judged: 0.5, 0.55 … 0.95, by the arithmetic of numpy's linspace. */
export const overlaps: readonly number[] = Array.from({ length: 10 }, (_, i) => i * ((0.95 - 0.5) / 9) + 0.5);
/** How many found boxes count in one picture, for each class. */
export const foundMax = 100;

export interface Judged {
  readonly score: number;
  /** The overlaps at which the box is right: a bit for each of them. */
  readonly right: number;
  readonly ignored: number;
}

/** Judges the boxes that were found of one class in one picture. `at`: as many overlaps as `overlaps` has. */
export function judged(found: readonly FoundBox[], truths: readonly TrueBox[], at = overlaps): Judged[] {
  return judgedBy(found, truths, { at, foundMax, overlapOf: ({ box }, truth) => overlapOf(box, truth) });
}

export interface Truth {
  readonly isIgnored: boolean;
  /** Set for an ignored object that is no crowd, so that a second answer for it is wrong. */
  readonly isSingle?: boolean;
}

export interface Judging<Found, True> {
  /** The overlaps at which objects are judged. */
  readonly at: readonly number[];
  /** How many found objects count. */
  readonly foundMax: number;
  /** How well a found object fits a true one, from 0 to 1. */
  overlapOf(found: Found, truth: True): number;
}

/** Judges the objects that were found of one class in one picture, by any measure of their overlap. */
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
 * Index of the true box that a found one takes; -1: none. An ignored one is taken only where no other fits, and a
 * crowd again and again.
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

/** Intersection over union of two boxes; over the found box's area where the truth is ignored. */
function overlapOf([x, y, width, height]: Box, { box, isIgnored }: TrueBox): number {
  const [left, top, trueWidth, trueHeight] = box;
  const across = Math.min(x + width, left + trueWidth) - Math.max(x, left);
  const down = Math.min(y + height, top + trueHeight) - Math.max(y, top);
  if (across <= 0 || down <= 0) return 0;
  const common = across * down;
  const area = width * height;
  return common / (isIgnored ? area : area + trueWidth * trueHeight - common);
}
