// Computes and transforms the bounding boxes of listed objects.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { MistakeKind } from './label-mistakes.ts';
import type { Edges, ListedObject, Rle } from './listed-image.ts';

export type BoundedObject = ListedObject & { readonly edges: Edges };

/** Returns the object with a bounding box. An empty box is replaced by the bounds of the segmentation or keypoints. */
export function withBounds(object: ListedObject): BoundedObject {
  const { edges, polygons, runs, points = [] } = object;
  if (edges && areaOf(edges) > 0) return { ...object, edges };
  const labeled = points.flatMap(([x, y, confidence]) => (confidence > 0 ? [x, y] : []));
  const keypointBounds = labeled.length > 0 ? polygonBounds([labeled]) : edges;
  const bounds = polygons ? polygonBounds(polygons) : runs ? rleBounds(runs) : keypointBounds;
  return { ...object, edges: bounds ?? [0, 0, 0, 0] };
}

/** Rescales an object to another image size. RLE masks are unchanged, because they carry their own size. */
export function scaled(object: BoundedObject, from: SampleSize, to: SampleSize): BoundedObject {
  const [x, y] = [to.width / from.width, to.height / from.height];
  if (x === 1 && y === 1) return object;
  const [left, top, right, bottom] = object.edges;
  const polygons = object.polygons?.map((points) => points.map((value, i) => value * (i % 2 === 0 ? x : y)));
  const points = object.points?.map(([dx, dy, confidence]) => [dx * x, dy * y, confidence] as const);
  return {
    ...object,
    edges: [left * x, top * y, right * x, bottom * y],
    ...(polygons && { polygons }),
    ...(points && { points }),
    ...(object.area !== undefined && { area: object.area * x * y }),
  };
}

/** Returns the axis-aligned bounds of a box rotated about its center. */
export function rotatedBoxBounds([left, top, right, bottom]: Edges, degrees: number): Edges {
  if (degrees === 0) return [left, top, right, bottom];
  const angle = (degrees * Math.PI) / 180;
  const [cos, sin] = [Math.abs(Math.cos(angle)), Math.abs(Math.sin(angle))];
  const [x, y] = [(left + right) / 2, (top + bottom) / 2];
  const [dx, dy] = [Math.abs(right - left) / 2, Math.abs(bottom - top) / 2];
  const [halfWidth, halfHeight] = [dx * cos + dy * sin, dx * sin + dy * cos];
  return [x - halfWidth, y - halfHeight, x + halfWidth, y + halfHeight];
}

export function areaOf([left, top, right, bottom]: Edges): number {
  return Math.max(0, right - left) * Math.max(0, bottom - top);
}

/**
 * How far an object may extend beyond the image, as a fraction of the side. Hand-drawn shapes often overshoot slightly.
 */
const tolerance = 0.01;

export function isWithin({ edges }: Pick<BoundedObject, 'edges'>, { width, height }: SampleSize): boolean {
  const [left, top, right, bottom] = edges;
  const [dx, dy] = [width * tolerance + 1, height * tolerance + 1];
  return left >= -dx && top >= -dy && right <= width + dx && bottom <= height + dy;
}

/** Returns how an object's box contradicts its mask, keypoints or image; null if the object is plausible. */
export function implausibility(object: ListedObject, size: SampleSize): MistakeKind | null {
  const { edges, polygons, runs, points = [], isIgnored } = object;
  const mask = polygons ? polygonBounds(polygons) : runs && rleBounds(runs);
  const box = edges && areaOf(edges) > 0 ? edges : mask;
  if (!box || isIgnored || areaOf(box) === 0) return null;
  const [left, top, right, bottom] = box;
  if (Math.min(left, top) >= 0 && Math.max(right, bottom) <= 1 && areaOf(box) < 1 && size.width > 1) return 'subpixel';
  const reach = Math.max(right - left, bottom - top) / 2;
  const labeled = points.filter(([, , confidence]) => confidence > 0);
  const far = labeled.filter(([x, y]) => Math.max(left - x, top - y, x - right, y - bottom) > reach);
  if (far.length > labeled.length / 2) return 'pointsOutside';
  if (!mask || areaOf(mask) === 0) return null;
  const overshoot = Math.max(left - mask[0], top - mask[1], mask[2] - right, mask[3] - bottom);
  if (overshoot > roundingPixels + reach / 2) return 'maskOutside';
  const asCorners = Math.max(Math.abs(right - left - mask[2]), Math.abs(bottom - top - mask[3]));
  return asCorners <= 1 && Math.min(left, top) > 2 * roundingPixels ? 'cornerBox' : null;
}

/** How much a box and its mask may differ because of rounding. */
const roundingPixels = 2;

export function polygonBounds(polygons: readonly (readonly number[])[]): Edges {
  let [left, top, right, bottom] = [Infinity, Infinity, -Infinity, -Infinity];
  for (const points of polygons) {
    for (let i = 0; i < points.length; i += 2) {
      left = Math.min(left, points[i] as number);
      right = Math.max(right, points[i] as number);
      top = Math.min(top, points[i + 1] as number);
      bottom = Math.max(bottom, points[i + 1] as number);
    }
  }
  return [left, top, right, bottom];
}

function rleBounds({ height, counts }: Rle): Edges {
  let [left, top, right, bottom] = [Infinity, Infinity, 0, 0];
  let start = 0;
  for (const [i, count] of counts.entries()) {
    if (i % 2 === 1 && count > 0) {
      const last = start + count - 1;
      const [first, final] = [Math.floor(start / height), Math.floor(last / height)];
      const isOneColumn = first === final;
      [left, right] = [Math.min(left, first), Math.max(right, final + 1)];
      top = Math.min(top, isOneColumn ? start % height : 0);
      bottom = Math.max(bottom, isOneColumn ? (last % height) + 1 : height);
    }
    start += count;
  }
  return right === 0 ? [0, 0, 0, 0] : [left, top, right, bottom];
}

export function cornersOf([left, top, right, bottom]: Edges): number[] {
  return [left, top, right, top, right, bottom, left, bottom];
}

/** Adds an object, or extends the polygons of the one with its group and class, whose index is in `groups`. */
export function addShape(objects: ListedObject[], groups: Map<string, number>, shape: ListedObject, group?: string) {
  const key = `${group} ${shape.name}`;
  const index = groups.get(key) ?? objects.length;
  const before = objects[index];
  if (before?.polygons && shape.polygons)
    objects[index] = { ...before, polygons: [...before.polygons, ...shape.polygons] };
  else {
    if (group !== undefined) groups.set(key, objects.length);
    objects.push(shape);
  }
}
