// Enumerates the few distinct views of an image whose only augmentations are flips.

import type { RandomStream } from '@thaw/common/random/stream.ts';
import type { FewOutcomes, Variation } from '../../modality.ts';
import type { Augmentation } from './augmentation.ts';
import { sampleView } from './sample-view.ts';

type Flip = Extract<Augmentation, { kind: 'flip' }>;

const bits = { horizontal: 1, vertical: 2 } as const;

/** Enumerates the flipped views. Returns null if `augment` is empty or contains anything other than flips. */
export function flipOutcomes(augment: readonly Variation[]): FewOutcomes | null {
  if (augment.length === 0 || !augment.every(isFlip)) return null;
  const axes = new Set(augment.map(({ axis }) => axis));
  return { count: 2 ** axes.size, of: (stream) => outcomeOf(augment, stream) };
}

/** Returns the axis of each flip among the augmentations. */
export function flipAxes(augment: readonly Variation[]): Flip['axis'][] {
  return augment.filter(isFlip).map(({ axis }) => axis);
}

function isFlip(one: Variation): one is Flip {
  return one.kind === 'flip';
}

/** Returns a bit mask of the axes that end up mirrored. Two flips along the same axis cancel. */
function outcomeOf(flips: readonly Flip[], stream: RandomStream): number {
  const { steps } = sampleView(flips, stream, null);
  return steps.reduce((mirrored, step) => (step.kind === 'mirror' ? mirrored ^ bits[step.axis] : mirrored), 0);
}
