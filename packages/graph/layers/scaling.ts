// Layers with a learned weight per channel: LayerScale and global response normalization.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { numberOf } from './layer-config.ts';
import { first, type LayerKind, noSettings, onlyInput, perChannelWeights } from './layer-kind.ts';

/** Layer scale (Touvron et al., 2021): a factor for each channel. */
export const scale: LayerKind = {
  isCustom: true,
  outputShape: onlyInput,
  weights: perChannelWeights({ gamma: 'gamma' }),
  run: (ops, call) => ops.mul(first(call), call.weight('gamma')),
  keras: noSettings,
};

/**
 * Global response normalization (GRN; Woo et al., 2023): y = x (1 + gamma norm / n) + beta, where norm is a channel's
 * spatial L2 norm and n is the mean norm over all channels.
 */
export const responseNormalization: LayerKind = {
  isCustom: true,
  outputShape: onlyInput,
  weights: perChannelWeights({ gamma: 'gamma', beta: 'beta' }),
  run(ops, call) {
    const x = first(call);
    const [samples = 0, channels = 0] = [x.shape[0], x.shape.at(-1)];
    const positions = elementsOf(call.layer.outputShape) / channels;
    const rows = ops.reshape(x, [samples, positions, channels]);
    // sqrt is not differentiable at 0, and a channel may be all zeros.
    const norm = ops.sqrt(ops.add(ops.mul(ops.mean(ops.square(rows), 1, true), positions), 1e-30));
    const relative = ops.div(norm, ops.add(ops.mean(norm, -1, true), numberOf(call.layer, 'epsilon', 1e-6)));
    const factor = ops.add(ops.mul(relative, call.weight('gamma')), 1);
    return ops.reshape(ops.add(ops.mul(rows, factor), call.weight('beta')), x.shape);
  },
  keras: (layer) => ({ epsilon: numberOf(layer, 'epsilon', 1e-6) }),
};
