// Combines instance masks into one instance ID map, for display and for export as an image.

import { eachPiece } from '../../data/outline.ts';
import type { SampleSize } from '../../modalities/placement.ts';
import { type LabelledBox, type Mask, unlabelled } from '../label.ts';

/** Returns an object's instance ID, starting at 1. IDs wrap around after 254 objects; 0 is background. */
export function objectNumber(index: number): number {
  return (index % (unlabelled - 1)) + 1;
}

/** Returns the instance ID of each pixel. Where objects overlap, the earlier one wins. */
export function objectMask({ width, height, boxes }: SampleSize & { readonly boxes: readonly LabelledBox[] }): Mask {
  const classes = new Uint8Array(width * height);
  for (const [index, { outline }] of [...boxes.entries()].reverse()) {
    if (!outline) continue;
    eachPiece(outline, (x, top, bottom) => {
      for (let y = top; y < bottom; y++) classes[y * width + x] = objectNumber(index);
    });
  }
  return { kind: 'mask', width, height, classes };
}
