// Says where the places of a sample lie in its row. All that is done to a picture's geometry is affine, so that labels
// can follow it without a pixel: a flip, a crop, a turn and how a picture is fitted into the network's input are one
// map.

import type { RandomStream } from '../random/stream.ts';

/** Size of an upright sample, in pixels. */
export interface SampleSize {
  readonly width: number;
  readonly height: number;
}

/** An affine map. It takes (x, y) to (xx x + xy y + left, yx x + yy y + top), in edges of pixels: 0 to the width. */
export interface Affine {
  readonly xx: number;
  readonly xy: number;
  readonly yx: number;
  readonly yy: number;
  readonly left: number;
  readonly top: number;
}

/** The map of a sample that fills its row. */
export const unmovedPlaces: Affine = { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 };

export interface Placement extends SampleSize {
  /** Maps places of the sample to those of its row, which is `width` x `height`. */
  readonly map: Affine;
}

/** Places a sample in its row. `vary`: a stream as the reader of the row gets it; null: the sample as it is. */
export type Placing = (size: SampleSize, vary: RandomStream | null) => Placement;

/** One map that does first `one`, then `next`. */
export function chained(one: Affine, next: Affine): Affine {
  return {
    xx: next.xx * one.xx + next.xy * one.yx,
    xy: next.xx * one.xy + next.xy * one.yy,
    yx: next.yx * one.xx + next.yy * one.yx,
    yy: next.yx * one.xy + next.yy * one.yy,
    left: next.xx * one.left + next.xy * one.top + next.left,
    top: next.yx * one.left + next.yy * one.top + next.top,
  };
}

export function inverse({ xx, xy, yx, yy, left, top }: Affine): Affine {
  const size = xx * yy - xy * yx;
  const [ix, iy, jx, jy] = [yy / size, -xy / size, -yx / size, xx / size];
  return { xx: ix, xy: iy, yx: jx, yy: jy, left: -(ix * left + iy * top), top: -(jx * left + jy * top) };
}

export function pointOf({ xx, xy, yx, yy, left, top }: Affine, x: number, y: number): readonly [number, number] {
  return [xx * x + xy * y + left, yx * x + yy * y + top];
}
