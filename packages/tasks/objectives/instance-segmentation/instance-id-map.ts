// Combines instance masks into one instance ID map, for display and for export as an image.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { forEachColumnRun } from '@thaw/common/labels/instance-mask.ts';
import { ignoreIndex, type LabeledBox, type Mask } from '@thaw/common/labels/label.ts';

/** Returns an object's instance ID, starting at 1. IDs wrap around after 254 objects; 0 is background. */
export function instanceId(index: number): number {
  return (index % (ignoreIndex - 1)) + 1;
}

/** Returns the instance ID of each pixel. Where objects overlap, the earlier one wins. */
export function instanceIdMap({ width, height, boxes }: SampleSize & { readonly boxes: readonly LabeledBox[] }): Mask {
  const classes = new Uint8Array(width * height);
  for (const [index, { instanceMask }] of [...boxes.entries()].reverse()) {
    if (!instanceMask) continue;
    forEachColumnRun(instanceMask, (x, top, bottom) => {
      for (let y = top; y < bottom; y++) classes[y * width + x] = instanceId(index);
    });
  }
  return { kind: 'mask', width, height, classes };
}
