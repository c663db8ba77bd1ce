// Counts a model's parameters.

import type { Layer } from '../../layers/layer.ts';
import { elementsOf } from '../../tensors/tensor.ts';

/** The number of parameters, moving statistics included. */
export function parametersOf(layers: readonly Layer[]): number {
  return layers.flatMap(({ weights }) => weights).reduce((sum, { shape }) => sum + elementsOf(shape), 0);
}
