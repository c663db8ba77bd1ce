// Warns if flip augmentation would mislabel left keypoints as right ones.

import type { Skeleton } from '@thaw/common/labels/skeleton.ts';

export function flipWarnings(skeleton: Skeleton | undefined, isFlipped: boolean): string[] {
  if (!skeleton || !isFlipped || skeleton.mirrored.some((other, point) => other !== point)) return [];
  return [
    'data.augment flips images without swapping keypoints, because the dataset defines no left/right pairs; ' +
      'name paired keypoints left_… and right_…, or set flip_idx in data.yaml',
  ];
}
