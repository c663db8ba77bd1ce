// Rasterizes objects into a semantic segmentation mask. A pixel belongs to an object if its center is inside the
// object. Where objects overlap, the smaller one is in front.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { maskSideMax } from '@thaw/common/labels/annotations.ts';
import type { Mask } from '@thaw/common/labels/label.ts';
import type { Edges, Rle } from '../listed-image.ts';
import { cornersOf } from '../object-bounds.ts';

export interface DrawnObject {
  /** The object's class index. */
  readonly value: number;
  readonly polygons?: readonly (readonly number[])[] | undefined;
  readonly runs?: Rle | undefined;
  /** The object's bounding box, which is drawn if it has no polygon or RLE. */
  readonly edges?: Edges | undefined;
}

/** Returns the mask size for an image: the image size, scaled down to at most 1,024 pixels per side. */
export function maskSize({ width, height }: SampleSize): SampleSize {
  const scale = Math.min(1, maskSideMax / Math.max(width, height));
  const scaled = (side: number): number => Math.max(1, Math.round(side * scale));
  return { width: scaled(width), height: scaled(height) };
}

/** Draws a mask. `size` is the image size that the coordinates refer to, and `fill` is the background class. */
export function drawMask(size: SampleSize, objects: readonly DrawnObject[], fill: number): Mask {
  const { width, height } = maskSize(size);
  const mask: Mask = { kind: 'mask', width, height, classes: new Uint8Array(width * height).fill(fill) };
  const areas = new Map(objects.map((object) => [object, areaOf(object, size)]));
  const byArea = [...objects].sort((a, b) => (areas.get(b) as number) - (areas.get(a) as number));
  for (const { value, polygons, runs, edges } of byArea) {
    if (polygons) for (const points of polygons) fillPolygon(mask, size, { points, value });
    else if (runs) fillRuns(mask, runs, value);
    else if (edges) fillPolygon(mask, size, { points: cornersOf(edges), value });
  }
  return mask;
}

function areaOf({ polygons, runs, edges }: DrawnObject, { width, height }: SampleSize): number {
  if (polygons) return polygons.reduce((sum, points) => sum + polygonArea(points), 0);
  if (edges) return polygonArea(cornersOf(edges));
  if (!runs) return 0;
  const pixels = runs.counts.reduce((sum, count, i) => sum + (i % 2 === 1 ? count : 0), 0);
  return (pixels * width * height) / (runs.width * runs.height);
}

function polygonArea(points: readonly number[]): number {
  let twice = 0;
  for (let i = 0; i < points.length; i += 2) {
    const next = (i + 2) % points.length;
    twice +=
      (points[i] as number) * (points[next + 1] as number) - (points[next] as number) * (points[i + 1] as number);
  }
  return Math.abs(twice) / 2;
}

/** Fills a polygon by the even-odd rule, so self-intersections leave holes, as in pycocotools. */
function fillPolygon(
  { width, height, classes }: Mask,
  size: SampleSize,
  { points, value }: { readonly points: readonly number[]; readonly value: number },
): void {
  const crossings: number[][] = [];
  for (let i = 0; i < points.length; i += 2) {
    const next = (i + 2) % points.length;
    const [x0, x1] = [points[i] as number, points[next] as number].map((x) => (x * width) / size.width) as [
      number,
      number,
    ];
    const [y0, y1] = [points[i + 1] as number, points[next + 1] as number].map((y) => (y * height) / size.height) as [
      number,
      number,
    ];
    const [from, to] = [
      Math.max(0, Math.ceil(Math.min(y0, y1) - 0.5)),
      Math.min(height, Math.ceil(Math.max(y0, y1) - 0.5)),
    ];
    for (let y = from; y < to; y++) {
      const row = crossings[y] ?? [];
      crossings[y] = row;
      row.push(x0 + ((y + 0.5 - y0) / (y1 - y0)) * (x1 - x0));
    }
  }
  crossings.forEach((row, y) => {
    row.sort((a, b) => a - b);
    for (let i = 0; i + 1 < row.length; i += 2) {
      const [from, to] = [row[i] as number, row[i + 1] as number].map((x) =>
        Math.min(width, Math.max(0, Math.ceil(x - 0.5))),
      );
      classes.fill(value, y * width + (from as number), y * width + (to as number));
    }
  });
}

/** Fills an RLE mask, resized to the target mask. */
function fillRuns({ width, height, classes }: Mask, runs: Rle, value: number): void {
  const firstFrom = (edge: number, side: number, whole: number): number => Math.ceil((edge * side) / whole - 0.5);
  let start = 0;
  for (const [i, count] of runs.counts.entries()) {
    const end = start + count;
    for (let at = start; i % 2 === 1 && at < end; ) {
      const column = Math.floor(at / runs.height);
      const columnEnd = Math.min(end, (column + 1) * runs.height);
      const [left, right] = [firstFrom(column, width, runs.width), firstFrom(column + 1, width, runs.width)];
      const top = firstFrom(at - column * runs.height, height, runs.height);
      const bottom = firstFrom(columnEnd - column * runs.height, height, runs.height);
      for (let x = left; x < right; x++) for (let y = top; y < bottom; y++) classes[y * width + x] = value;
      at = columnEnd;
    }
    start = end;
  }
}
