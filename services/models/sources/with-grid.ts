// Cuts a network whose new head is to answer at each place of a sample: it has to end where its outputs still have
// places.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { gridEnd } from '@thaw/common/model/grid-end.ts';
import type { GridWishes } from '@thaw/common/objectives/objective.ts';
import type { ModelSource } from './model-source.ts';

/** Ends the network at the last layer that still has an output for each place. Throws HeadMismatch if there is none. */
export function withGrid(source: ModelSource, { stride, head }: GridWishes): ModelSource {
  const end = gridEnd(source.graph, { stride, until: source.defaultCut });
  if (end) return { ...source, graph: end.graph, defaultCut: end.cut, usualHead: head(end.isOfTokens) };
  const found = `found a network without maps of a picture that are at least a part of ${stride} as high and wide`;
  throw new ThawError('HeadMismatch', `${found}; expected one for pictures, such as hf:timm/resnet50.a1_in1k`);
}
