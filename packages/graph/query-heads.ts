// DETR's prediction heads: a linear classifier and a three-layer box MLP, both applied to every object query.

import { addingTo } from './infer.ts';
import type { Layer } from './layers/layer.ts';

/**
 * Adds the heads on `queries`, [queries, width], and returns the path of their output, [queries, classes + 5]: the
 * class logits, the "no object" logit, and the box as normalized center x, center y, width and height.
 */
export function addQueryHeads(
  layers: Map<string, Layer>,
  queries: string,
  { scope, classes }: { readonly scope: 'backbone' | 'head'; readonly classes: number },
): string {
  const add = addingTo(layers, `${scope}/`);
  const hidden = { units: layers.get(queries)?.outputShape.at(-1), activation: 'relu' };
  const logits = add('classes', 'Dense', [queries], { units: classes + 1 });
  const features = add('box_2', 'Dense', [add('box_1', 'Dense', [queries], hidden)], hidden);
  const boxes = add('box_3', 'Dense', [features], { units: 4, activation: 'sigmoid' });
  const joined = add('detections', 'Concatenate', [logits, boxes], {});
  return add('output', 'Activation', [joined], { activation: 'linear', decoding: 'queries' });
}
