// Paints the outlines of objects into one mask, for people and for programs that read pictures.

import { eachPiece } from '../../data/outline.ts';
import type { SampleSize } from '../../modalities/placement.ts';
import { type LabelledBox, type Mask, unlabelled } from '../label.ts';

/** The number of an object in a mask, from 1. Numbers begin again after 254 objects, and 0 stands for none. */
export function objectNumber(index: number): number {
  return (index % (unlabelled - 1)) + 1;
}

/** A mask with the number of an object for each pixel. Where two overlap, the earlier one is in front. */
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
