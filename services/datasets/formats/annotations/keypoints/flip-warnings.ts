// Warns where a mirror image would teach that the left hand is the right one.

import type { Skeleton } from '@thaw/common/data/skeleton.ts';

export function flipWarnings(skeleton: Skeleton | undefined, isFlipped: boolean): string[] {
  if (!skeleton || !isFlipped || skeleton.mirrored.some((other, point) => other !== point)) return [];
  return [
    'data.augment flips pictures and swaps no points, because the data names no pairs: if points have a side, call them ' +
      'left_… and right_…, or list flip_idx in data.yaml',
  ];
}
