// Builds sliding-window attention masks during generation. Attention layers cannot derive the masks themselves, because
// the fixed-size KV cache is only partly filled.

import * as tf from '@tensorflow/tfjs-core';
import { windowOf } from '@thaw/graph/layers/attention.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Feed } from './tensor-function.ts';

interface MaskSize {
  /** Capacity of the KV cache in tokens. Cached keys come first. */
  readonly capacity: number;
  /** Number of new tokens per call. */
  readonly length: number;
}

/**
 * Feeds a mask of shape [1, length, capacity + length], negative where a key is hidden, for each sliding-window layer
 * by path. Layers with the same window size share a mask. `before` is the number of tokens in the KV cache.
 */
export function feedWindowMasks<Step extends { readonly before: number }>(
  attentions: readonly Layer[],
  feed: Feed<Step>,
  size: MaskSize,
): ReadonlyMap<string, tf.Tensor> {
  const sliding = attentions.filter((layer) => Number.isFinite(windowOf(layer)));
  const windows = [...new Set(sliding.map(windowOf))];
  const fed = windows.map((window) => feed(({ before }) => windowMask(window, before, size)));
  return new Map(sliding.map((layer) => [layer.path, fed[windows.indexOf(windowOf(layer))] as tf.Tensor]));
}

function windowMask(window: number, before: number, { capacity, length }: MaskSize): tf.Tensor {
  const keys = capacity + length;
  const mask = new Float32Array(length * keys).fill(-1);
  for (let query = 0; query < length; query++) {
    const row = mask.subarray(query * keys, (query + 1) * keys);
    const first = query + 1 - window;
    row.fill(0, Math.max(0, before + first), before);
    row.fill(0, capacity + Math.max(0, first), capacity + query + 1);
  }
  return tf.tensor3d(mask, [1, length, keys]);
}
