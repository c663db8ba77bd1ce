// Draws dropout masks on the device. TensorFlow's stateless generator is Philox4x32-10, like the host's, so the masks
// are those of dropoutMask(). Only one 64-bit key per layer and sample is uploaded.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Call } from '@thaw/graph/layers/layer-kind.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import type { MicroBatch } from '../engine.ts';
import { dropoutKey, dropoutRate, dropoutThreshold } from '../model/dropout-mask.ts';
import type { DeviceTrace } from '../tensor-function.ts';
import type { Node } from '../tensorflow/graph.ts';

/** RNG_ALG_PHILOX. */
const philox = 1;

interface DropoutOptions {
  readonly seed: number;
  readonly microBatch: number;
  /** The layers that run in training mode. */
  readonly layers: readonly Layer[];
}

export function deviceDropout(
  trace: DeviceTrace<Pick<MicroBatch, 'epoch' | 'sampleIds'>>,
  { seed, microBatch, layers }: DropoutOptions,
): Call['mask'] {
  const { ops } = trace;
  const paths = layers.filter((layer) => layer.dropout || kindOf(layer).random).map(({ path }) => path);
  let keys: readonly Node[] | undefined;
  const feedKeys = (): readonly Node[] => {
    const all = trace.feed(({ epoch, sampleIds }) => {
      const words = new Uint32Array(paths.length * microBatch * 2);
      for (const [index, layer] of paths.entries()) {
        for (const [row, id] of sampleIds.entries())
          words.set(dropoutKey({ seed, layer, epoch }, id), 2 * (index * microBatch + row));
      }
      // The GPU splits float64 but not uint64, and splitting only moves bits.
      return { shape: [words.length / 2], values: new Float64Array(words.buffer) };
    });
    return ops.split(all, 0).map((key) => ops.bitcast(key, 'uint64'));
  };
  return (layer, shape) => {
    const index = paths.indexOf(layer.path);
    invariant(index >= 0, `${layer.path} draws a dropout mask but declares no dropout`);
    keys ??= feedKeys();
    const [rows = 0, ...sizes] = shape;
    const [size, counter, algorithm] = [
      ops.vector([elementsOf(sizes)]),
      ops.vector([0, 0], 'uint64'),
      ops.scalar(philox),
    ];
    const draws = keys
      .slice(index * microBatch, (index + 1) * microBatch)
      .map((key) =>
        ops.op('StatelessRandomUniformFullIntV2', [size, key, counter, algorithm], { dtype: { dtype: 'uint32' } }),
      );
    const rate = dropoutRate(layer);
    const isKept = ops.atLeast(ops.concat(draws), Math.min(dropoutThreshold(rate) * 2 ** 8, 2 ** 32 - 1));
    const mask = ops.select(isKept, ops.scalar(1 / (1 - rate), 'float32'), 0);
    const rest = (rows - microBatch) * elementsOf(sizes);
    const ones = rest > 0 ? [ops.op('Fill', [ops.vector([rest]), ops.scalar(1, 'float32')])] : [];
    return trace.tensorOf(ops.reshape(ops.concat([mask, ...ones]), shape));
  };
}
