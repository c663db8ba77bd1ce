// Computes mean average precision from counts that add up in any order. A found box is counted by its class and by the
// overlaps at which it is right, in the cell of its score: the bits of a float32 rise with it, so nothing is rounded
// and the sums hold the whole curve.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { type SparseCounts, totalOf } from '../../evaluation/sparse-counts.ts';
import { noCounts, type Tally } from '../../evaluation/totals.ts';
import { type Judged, overlaps } from './match-boxes.ts';

const all = 2 ** overlaps.length - 1;
const prefix = 'boxes';

/** Counts the found boxes of one class. `objects`: how many there are to be found. */
export function countBoxes(
  part: Tally,
  label: number,
  { found, objects }: { found: readonly Judged[]; objects: number },
) {
  part.count('objects', label, objects);
  for (const { score, right, ignored } of found) {
    if (ignored !== all) part.count(`${prefix} ${label} ${right} ${ignored}`, bitsOf(score));
  }
}

const float = new Float32Array(1);
const bits = new Uint32Array(float.buffer);

/** The bits of a score from 0 to 1, as a float32. */
function bitsOf(score: number): number {
  float[0] = score;
  return bits[0] as number;
}

/** The average precision at each overlap, class by class; null where the set has no object of the class. */
export function averagePrecisions(
  counts: Readonly<Record<string, SparseCounts>>,
  classes: number,
): (readonly number[] | null)[] {
  const { objects = { cells: [], counts: [] } } = counts;
  const wanted = new Map(objects.cells.map((cell, i) => [cell, objects.counts[i] as number]));
  const ofClass = Array.from({ length: classes }, (): Found[] => []);
  for (const one of foundBoxesIn(counts)) ofClass[one.label]?.push(one);
  return ofClass.map((found, label) => {
    const sum = wanted.get(label) ?? 0;
    if (sum === 0) return null;
    return overlaps.map((_, place) => averagePrecision(found, 1 << place, sum));
  });
}

/**
 * Counts, class by class, the boxes of at least this score, and those of them that are right. `half`: the place of half an overlap
 * among those at which boxes are judged.
 */
export function foundByScore(
  counts: Readonly<Record<string, SparseCounts>>,
  scoreMin: number,
  half = 0,
): ReadonlyMap<number, { readonly all: number; readonly right: number }> {
  const found = new Map<number, { all: number; right: number }>();
  for (const { label, score, times, right, ignored } of foundBoxesIn(counts)) {
    const bit = 1 << half;
    if (score < bitsOf(scoreMin) || ignored & bit) continue;
    const one = found.get(label) ?? { all: 0, right: 0 };
    found.set(label, { all: one.all + times, right: one.right + (right & bit ? times : 0) });
  }
  return found;
}

function* foundBoxesIn(counts: Readonly<Record<string, SparseCounts>>): Generator<Found & { readonly label: number }> {
  for (const [name, { cells, counts: times }] of Object.entries(counts)) {
    const [kind, label, right, ignored] = name.split(' ').map((part, i) => (i === 0 ? part : Number(part)));
    if (kind !== prefix) continue;
    const masks = { label: Number(label), right: Number(right), ignored: Number(ignored) };
    for (const [i, score] of cells.entries()) yield { score, times: times[i] as number, ...masks };
  }
}

interface Found {
  /** The score as the bits of a float32. */
  readonly score: number;
  readonly times: number;
  readonly right: number;
  readonly ignored: number;
}

/** The mean precision at 101 recalls, each the best that this recall or a higher one has. Sorts `found`. */
function averagePrecision(found: Found[], bit: number, objects: number): number {
  // Where scores are equal, wrong boxes come first, so that the result is the lowest that any order of the pictures
  // gives. Which boxes are wrong depends on the overlap.
  found.sort((a, b) => b.score - a.score || (a.right & bit) - (b.right & bit));
  const curve: { readonly recall: number; readonly precision: number }[] = [];
  let [right, wrong] = [0, 0];
  for (const one of found) {
    if (one.ignored & bit) continue;
    for (let i = 0; i < one.times; i++) {
      if (one.right & bit) right += 1;
      else wrong += 1;
      curve.push({ recall: right / objects, precision: right / (wrong + right + Number.EPSILON) });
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

/** Objects of each class that are to be found. */
export function objectsOf({ counts }: Pick<EvaluationSums, 'counts'>, classes: number): number[] {
  const { cells, counts: times } = counts.objects ?? noCounts;
  return Array.from({ length: classes }, (_, label) => times[cells.indexOf(label)] ?? 0);
}

export interface BoxFigures {
  /** Mean average precision over the overlaps from 0.5 to 0.95, by which COCO ranks networks. */
  readonly map: number;
  readonly map50: number;
}

export function boxFigures(precisions: readonly (readonly number[] | null)[]): BoxFigures {
  const known = precisions.filter((one) => one !== null);
  return { map: meanPrecision(known.flat()), map50: meanPrecision(known.map(([first = 0]) => first)) };
}

/** The mean of all precisions; 0 where there are none. */
export function meanPrecision(precisions: readonly number[]): number {
  return precisions.length === 0 ? 0 : precisions.reduce((sum, value) => sum + value, 0) / precisions.length;
}

/** How many boxes were found in a set, to check what trainers have sent. */
export function foundIn(counts: Readonly<Record<string, SparseCounts>>): number {
  return Object.entries(counts).reduce(
    (sum, [name, one]) => sum + (name.startsWith(`${prefix} `) ? totalOf(one) : 0),
    0,
  );
}
