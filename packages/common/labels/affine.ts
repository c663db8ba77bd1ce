// Affine transforms from original image coordinates to model input coordinates. Flips, crops, rotations and resizing
// compose into one transform, so annotations can follow the image without decoding it.

import type { RandomStream } from '../random/stream.ts';

/** Size of an upright sample, in pixels. */
export interface SampleSize {
  readonly width: number;
  readonly height: number;
}

/** Maps (x, y) to (xx x + xy y + left, yx x + yy y + top). Coordinates refer to pixel edges, from 0 to the width. */
export interface Affine {
  readonly xx: number;
  readonly xy: number;
  readonly yx: number;
  readonly yy: number;
  readonly left: number;
  readonly top: number;
}

/** The identity transform. */
export const identityAffine: Affine = { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 };

export interface InputTransform extends SampleSize {
  /** Maps sample coordinates to the model input, which is `width` x `height`. */
  readonly map: Affine;
}

/** Returns a sample's transform. `stream` is the same augmentation stream that the reader gets, or null for none. */
export type CoordinateTransformer = (size: SampleSize, stream: RandomStream | null) => InputTransform;

/** Composes two transforms: first `one`, then `next`. */
export function composeAffine(one: Affine, next: Affine): Affine {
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

export function transformPoint({ xx, xy, yx, yy, left, top }: Affine, x: number, y: number): readonly [number, number] {
  return [xx * x + xy * y + left, yx * x + yy * y + top];
}
