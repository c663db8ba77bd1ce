// The pixels of one object, as COCO's run lengths have them: counted down each column, from the left. Overlaps are
// computed from the runs, so that a picture of any size costs as little as its objects' edges.

export interface Outline {
  /** Height of the picture. Pixel (x, y) has the number x * height + y. */
  readonly height: number;
  /** Numbers of pixels, rising: the first of a run, the one after its last, the first of the next run, and so on. */
  readonly borders: readonly number[];
}

/** The first pixel of a run, and the one after its last. */
export type Run = readonly [start: number, end: number];

/** The outline of all pixels in some runs, which may overlap and come in any order. */
export function outlineOf(runs: readonly Run[], height: number): Outline {
  const borders: number[] = [];
  for (const [start, end] of runs.toSorted((a, b) => a[0] - b[0])) {
    const last = borders.at(-1) ?? -1;
    if (end <= start || end <= last) continue;
    if (start <= last) borders[borders.length - 1] = end;
    else borders.push(start, end);
  }
  return { height, borders };
}

/** The outline of those pixels of a window that `covers` holds for. */
export function outlineWithin(
  [left, top, right, bottom]: readonly [number, number, number, number],
  height: number,
  covers: (x: number, y: number) => boolean,
): Outline {
  const runs: Run[] = [];
  for (let x = Math.floor(left); x < right; x++) {
    for (let y = Math.floor(top); y < bottom; y++) {
      const start = y;
      while (y < bottom && covers(x, y)) y += 1;
      if (y > start) runs.push([x * height + start, x * height + y]);
    }
  }
  return outlineOf(runs, height);
}

/** Whether the pixel in which a place lies belongs to the object. */
export function isInOutline({ height, borders }: Outline, x: number, y: number): boolean {
  if (x < 0 || y < 0 || y >= height) return false;
  const pixel = Math.floor(x) * height + Math.floor(y);
  let [low, high] = [0, borders.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((borders[middle] as number) <= pixel) low = middle + 1;
    else high = middle;
  }
  return low % 2 === 1;
}

/** Visits the object column by column. `bottom` is the row after the last one of a piece. */
export function eachPiece({ height, borders }: Outline, visit: (x: number, top: number, bottom: number) => void): void {
  for (let i = 0; i < borders.length; i += 2) {
    const end = borders[i + 1] as number;
    for (let at = borders[i] as number; at < end; ) {
      const x = Math.floor(at / height);
      const until = Math.min(end, (x + 1) * height);
      visit(x, at - x * height, until - x * height);
      at = until;
    }
  }
}

/** Left, top, right and bottom edge of the smallest box around the pixels; null where there are none. */
export function edgesOf(outline: Outline): readonly [number, number, number, number] | null {
  let edges: [number, number, number, number] | null = null;
  eachPiece(outline, (x, top, bottom) => {
    const [left, above, , below] = edges ?? [x, top, x, bottom];
    edges = [left, Math.min(above, top), x + 1, Math.max(below, bottom)];
  });
  return edges;
}

export function pixelsOf({ borders }: Outline): number {
  return borders.reduce((sum, border, i) => sum + (i % 2 === 1 ? border : -border), 0);
}

/** How many pixels two outlines of one picture share. */
export function commonPixels({ borders: one }: Outline, { borders: other }: Outline): number {
  let [i, j, common] = [0, 0, 0];
  while (i < one.length && j < other.length) {
    const [end, otherEnd] = [one[i + 1] as number, other[j + 1] as number];
    common += Math.max(0, Math.min(end, otherEnd) - Math.max(one[i] as number, other[j] as number));
    if (end < otherEnd) i += 2;
    else j += 2;
  }
  return common;
}

/** COCO's run lengths for a picture of this width: pixels outside of the object, then inside, and so on. */
export function countsOf({ height, borders }: Outline, width: number): number[] {
  const all = borders.at(-1) === width * height ? borders : [...borders, width * height];
  return all.map((border, i) => border - (all[i - 1] ?? 0));
}

export function outlineOfCounts(counts: readonly number[], height: number): Outline {
  const runs: Run[] = [];
  let at = 0;
  for (const [i, count] of counts.entries()) {
    if (i % 2 === 1) runs.push([at, at + count]);
    at += count;
  }
  return outlineOf(runs, height);
}
