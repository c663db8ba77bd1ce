// Pictures that are only flipped come out in few ways.

import type { Variation } from '../../../job/resolved-job.ts';
import type { RandomStream } from '../../../random/stream.ts';
import type { FewOutcomes } from '../../modality.ts';
import type { Augmentation } from './augmentation.ts';
import { drawView } from './draw-view.ts';

type Flip = Extract<Augmentation, { kind: 'flip' }>;

const bits = { horizontal: 1, vertical: 2 } as const;

/** Null where pictures are varied in another way, or not at all. */
export function flipOutcomes(augment: readonly Variation[]): FewOutcomes | null {
  if (augment.length === 0 || !augment.every(isFlip)) return null;
  const axes = new Set(augment.map(({ axis }) => axis));
  return { count: 2 ** axes.size, of: (vary) => outcomeOf(augment, vary) };
}

function isFlip(one: Variation): one is Flip {
  return one.kind === 'flip';
}

/** The axes along which a picture ends up mirrored: two flips along one undo each other. */
function outcomeOf(flips: readonly Flip[], vary: RandomStream): number {
  const { steps } = drawView(flips, vary, null);
  return steps.reduce((mirrored, step) => (step.kind === 'mirror' ? mirrored ^ bits[step.axis] : mirrored), 0);
}
