// An instance mask in COCO's column-major run-length encoding. Intersections are computed from the runs, so the cost
// depends on an object's perimeter and not on the image size.

export interface InstanceMask {
  /** Height of the image. Pixel (x, y) has the index x * height + y. */
  readonly height: number;
  /** Ascending pixel indices: the start and exclusive end of each run. */
  readonly borders: readonly number[];
}

/** The first pixel of a run, and the one after its last. */
export type Run = readonly [start: number, end: number];

/** The union of the runs, which may overlap and come in any order. */
export function maskFromRuns(runs: readonly Run[], height: number): InstanceMask {
  const borders: number[] = [];
  for (const [start, end] of runs.toSorted((a, b) => a[0] - b[0])) {
    const last = borders.at(-1) ?? -1;
    if (end <= start || end <= last) continue;
    if (start <= last) borders[borders.length - 1] = end;
    else borders.push(start, end);
  }
  return { height, borders };
}

/** The mask of the pixels in a box for which `covers` returns true. */
export function maskWithinBox(
  [left, top, right, bottom]: readonly [number, number, number, number],
  height: number,
  covers: (x: number, y: number) => boolean,
): InstanceMask {
  const runs: Run[] = [];
  for (let x = Math.floor(left); x < right; x++) {
    for (let y = Math.floor(top); y < bottom; y++) {
      const start = y;
      while (y < bottom && covers(x, y)) y += 1;
      if (y > start) runs.push([x * height + start, x * height + y]);
    }
  }
  return maskFromRuns(runs, height);
}

/** Whether the point (x, y) is inside the mask. */
export function isInMask({ height, borders }: InstanceMask, x: number, y: number): boolean {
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

/** Visits the mask's vertical runs column by column. `bottom` is exclusive. */
export function forEachColumnRun(
  { height, borders }: InstanceMask,
  visit: (x: number, top: number, bottom: number) => void,
): void {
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

/** The bounding box as left, top, right, bottom; null for an empty mask. */
export function maskBounds(mask: InstanceMask): readonly [number, number, number, number] | null {
  let edges: [number, number, number, number] | null = null;
  forEachColumnRun(mask, (x, top, bottom) => {
    const [left, above, , below] = edges ?? [x, top, x, bottom];
    edges = [left, Math.min(above, top), x + 1, Math.max(below, bottom)];
  });
  return edges;
}

export function maskArea({ borders }: InstanceMask): number {
  return borders.reduce((sum, border, i) => sum + (i % 2 === 1 ? border : -border), 0);
}

/** The intersection area of two masks of the same image, in pixels. */
export function maskIntersection({ borders: one }: InstanceMask, { borders: other }: InstanceMask): number {
  let [i, j, common] = [0, 0, 0];
  while (i < one.length && j < other.length) {
    const [end, otherEnd] = [one[i + 1] as number, other[j + 1] as number];
    common += Math.max(0, Math.min(end, otherEnd) - Math.max(one[i] as number, other[j] as number));
    if (end < otherEnd) i += 2;
    else j += 2;
  }
  return common;
}

/** COCO's RLE counts for an image of this width: alternating background and foreground run lengths. */
export function rleCountsOf({ height, borders }: InstanceMask, width: number): number[] {
  const all = borders.at(-1) === width * height ? borders : [...borders, width * height];
  return all.map((border, i) => border - (all[i - 1] ?? 0));
}

export function maskFromRleCounts(counts: readonly number[], height: number): InstanceMask {
  const runs: Run[] = [];
  let at = 0;
  for (const [i, count] of counts.entries()) {
    if (i % 2 === 1) runs.push([at, at + count]);
    at += count;
  }
  return maskFromRuns(runs, height);
}
