// Attentive pooling: each head attends over all positions with a learned query. This is the attentive probe used to
// evaluate frozen self-supervised backbones (Bardes et al., 2024); average pooling would discard spatial and temporal
// information. The key projection is folded into the query, and the value projection is applied after pooling. That
// equals single-query cross-attention at a fraction of the cost, with no per-position keys or values.

import type * as tf from '@tensorflow/tfjs-core';
import { biasOf } from './activation.ts';
import { type ConfiguredLayer, countOf, layerError } from './layer-config.ts';
import { first, type LayerKind, onlyInput, type Shape } from './layer-kind.ts';
import { sequenceMatmul } from './sequence-matmul.ts';

/** Returns the feature dimension of a feature map or token sequence. */
function widthOf(layer: ConfiguredLayer, inputs: readonly Shape[]): number {
  const input = onlyInput(layer, inputs);
  const width = input.at(-1) as number;
  if (input.length < 2) {
    const pooled = `found an input of shape [${input}]; expected a feature map or a sequence`;
    throw layerError(layer, `${pooled}. Choose an earlier cut`, 'HeadMismatch');
  }
  const heads = countOf(layer, 'heads');
  if (width % heads === 0) return width;
  throw layerError(layer, `found ${heads} heads; expected a divisor of ${width}`, 'HeadMismatch');
}

export const attentivePooling: LayerKind = {
  isCustom: true,
  outputShape: (layer, inputs) => [widthOf(layer, inputs)],
  weights(layer, inputs) {
    const width = widthOf(layer, inputs);
    return [
      { name: 'query', shape: [width, countOf(layer, 'heads')], role: 'kernel' },
      { name: 'kernel', shape: [width, width], role: 'kernel' },
      ...biasOf(layer, width),
    ];
  },
  run(ops, call) {
    const heads = countOf(call.layer, 'heads');
    const x = first(call);
    const [samples = 0, width = 0] = [x.shape[0], x.shape.at(-1)];
    const positions = ops.reshape(x, [samples, -1, width]) as tf.Tensor3D;
    const scores = ops.transpose(sequenceMatmul(ops, positions, call.weight('query') as tf.Tensor2D), [0, 2, 1]);
    const pooled = ops.transpose(ops.matMul(ops.softmax(scores), positions), [1, 0, 2]);
    const values = ops.transpose(ops.reshape(call.weight('kernel'), [width, heads, width / heads]), [1, 0, 2]);
    const projected = ops.reshape(ops.transpose(ops.matMul(pooled, values), [1, 0, 2]), [samples, width]);
    return ops.add(projected, call.weight('bias'));
  },
  keras: (layer) => ({ heads: countOf(layer, 'heads') }),
};

/** The config of a new layer. Its near-zero query starts out close to average pooling. */
export function attentivePoolingConfig(heads: number): Record<string, unknown> {
  return { heads, query_initializer: { class_name: 'TruncatedNormal', config: { stddev: 0.002 } } };
}
