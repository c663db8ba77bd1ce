// Counts a model's parameters.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Layer } from '../layers/layer.ts';

/** The number of parameters, moving statistics included. */
export function parametersOf(layers: readonly Layer[]): number {
  return layers.flatMap(({ weights }) => weights).reduce((sum, { shape }) => sum + elementsOf(shape), 0);
}
