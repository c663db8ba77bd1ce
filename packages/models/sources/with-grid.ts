// Cuts a backbone for dense prediction (detection, segmentation), where the head needs a spatial feature map.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { findFeatureMap } from '@thaw/graph/feature-map.ts';
import type { DenseHeadDefaults } from '@thaw/tasks/objectives/objective.ts';
import type { ModelSource } from './model-source.ts';

/** Ends the backbone at the last layer with a suitable feature map. Throws HeadMismatch if there is none. */
export function withGrid(source: ModelSource, { stride, head }: DenseHeadDefaults): ModelSource {
  const end = findFeatureMap(source.graph, { stride, until: source.defaultCut });
  if (end) return { ...source, graph: end.graph, defaultCut: end.cut, usualHead: head(end.isOfTokens) };
  const found = `the model has no feature map with a stride of at most ${stride}`;
  throw new ThawError('HeadMismatch', `${found}; expected an image model such as hf:timm/resnet50.a1_in1k`);
}
