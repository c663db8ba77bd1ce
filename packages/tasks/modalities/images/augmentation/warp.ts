// Affine image warping around the center, with bilinear interpolation and black fill.

import type { Affine } from '@thaw/common/labels/affine.ts';
import type { ImageGeometry } from '../settings.ts';

/** Maps an output pixel (x, y) to its source (xx x + xy y + left, yx x + yy y + top), both relative to the center. */
export type Warp = Affine;

export function rotation(degrees: number): Warp {
  const cos = Math.cos((degrees * Math.PI) / 180);
  const sin = Math.sin((degrees * Math.PI) / 180);
  return { xx: cos, xy: sin, yx: -sin, yy: cos, left: 0, top: 0 };
}

/** Warps an image of shape [height, width, 3]. */
export function warped(pixels: Uint8Array, { height, width }: ImageGeometry, warp: Warp): Uint8Array {
  const { xx, xy, yx, yy, left: moveX, top: moveY } = warp;
  const [centerX, centerY] = [(width - 1) / 2, (height - 1) / 2];
  const output = new Uint8Array(pixels.length);
  const at = (x: number, y: number, c: number): number =>
    x < 0 || y < 0 || x >= width || y >= height ? 0 : (pixels[(y * width + x) * 3 + c] as number);
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const sourceX = centerX + (x - centerX) * xx + (y - centerY) * xy + moveX;
      const sourceY = centerY + (x - centerX) * yx + (y - centerY) * yy + moveY;
      const [left, top] = [Math.floor(sourceX), Math.floor(sourceY)];
      const [fractionX, fractionY] = [sourceX - left, sourceY - top];
      for (let c = 0; c < 3; c++) {
        const upper = at(left, top, c) * (1 - fractionX) + at(left + 1, top, c) * fractionX;
        const lower = at(left, top + 1, c) * (1 - fractionX) + at(left + 1, top + 1, c) * fractionX;
        output[(y * width + x) * 3 + c] = Math.round(upper * (1 - fractionY) + lower * fractionY);
      }
    }
  }
  return output;
}
