// Rasterizes an object's instance mask. Polygons get exactly the same pixels as in pycocotools, so that metrics are
// comparable with published ones. Semantic masks (masks/draw-mask.ts) use pixel centers instead.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import {
  type InstanceMask,
  isInMask,
  maskFromRleCounts,
  maskFromRuns,
  maskWithinBox,
  type Run,
} from '@thaw/common/labels/instance-mask.ts';
import type { Edges, Rle } from '../listed-image.ts';
import { type BoundedObject, cornersOf } from '../object-bounds.ts';

/** Returns an object's instance mask, or its filled box if it has no segmentation. `size` is the image size. */
export function rasterizeInstance(
  { polygons, runs, edges }: Omit<BoundedObject, 'name'>,
  size: SampleSize,
): InstanceMask {
  if (runs && !polygons) return resizeRle(runs, edges, size);
  const all = polygons ?? [cornersOf(edges)];
  return maskFromRuns(
    all.flatMap((corners) => polygonRuns(corners, size)),
    size.height,
  );
}

function resizeRle(runs: Rle, edges: Edges, { width, height }: SampleSize): InstanceMask {
  const sourceMask = maskFromRleCounts(runs.counts, runs.height);
  const fits = (sourceMask.borders.at(-1) ?? 0) <= width * height;
  if (runs.width === width && runs.height === height && fits) return sourceMask;
  const [scaleX, scaleY] = [runs.width / width, runs.height / height];
  return maskWithinBox(edges, height, (x, y) => isInMask(sourceMask, (x + 0.5) * scaleX, (y + 0.5) * scaleY));
}

/** Upsampling factor of the grid on which polygon edges are traced. */
const upsampling = 5;
/** The grid step within a pixel after which an edge has crossed the pixel's center. */
const middle = 2;

/**
 * Even-odd fill: each edge that crosses the center of a column toggles all pixels below it between outside and inside.
 */
function polygonRuns(corners: readonly number[], { width, height }: SampleSize): Run[] {
  const lattice = corners.map((value) => Math.trunc(upsampling * value + 0.5));
  const switches: number[] = [];
  for (let i = 0; i < lattice.length; i += 2) {
    const next = (i + 2) % lattice.length;
    const side = [lattice[i], lattice[i + 1], lattice[next], lattice[next + 1]] as PolygonEdge;
    const first = Math.max(0, Math.ceil((Math.min(side[0], side[2]) - middle) / upsampling));
    for (let column = first; column < width && upsampling * column + middle < Math.max(side[0], side[2]); column++) {
      const row = (heightAt(side, upsampling * column + middle) + 0.5) / upsampling - 0.5;
      switches.push(column * height + Math.ceil(Math.min(height, Math.max(0, row))));
    }
  }
  switches.sort((a, b) => a - b);
  return Array.from({ length: switches.length >> 1 }, (_, i) => [switches[2 * i], switches[2 * i + 1]] as Run);
}

type PolygonEdge = [x: number, y: number, toX: number, toY: number];

/**
 * Returns the y of the upper of the two grid points at which an edge, traced along its major axis, steps from `x` to
 * `x + 1`.
 */
function heightAt([x0, y0, x1, y1]: PolygonEdge, x: number): number {
  if (Math.abs(x1 - x0) >= Math.abs(y1 - y0)) {
    const [fromX, fromY] = x0 < x1 ? [x0, y0] : [x1, y1];
    const at = (position: number): number => Math.trunc(fromY + ((y1 - y0) / (x1 - x0)) * (position - fromX) + 0.5);
    return Math.min(at(x), at(x + 1));
  }
  const [fromX, fromY] = y0 < y1 ? [x0, y0] : [x1, y1];
  const isBefore = (steps: number): boolean =>
    Math.trunc(fromX + ((x1 - x0) / (y1 - y0)) * steps + 0.5) > x === fromX > x;
  let [low, high] = [0, Math.abs(y1 - y0)];
  while (high - low > 1) {
    const half = Math.floor((low + high) / 2);
    if (half === low || half === high) break;
    if (isBefore(half)) low = half;
    else high = half;
  }
  return fromY + low;
}
