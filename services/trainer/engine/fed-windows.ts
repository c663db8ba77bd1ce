// Builds sliding-window attention masks during generation. Attention layers cannot derive the masks themselves, because
// the fixed-size KV cache is only partly filled.

import * as tf from '@tensorflow/tfjs-core';
import { windowOf } from '@thaw/common/layers/attention.ts';
import type { Layer } from '@thaw/common/model/graph.ts';
import type { Feed } from './tensor-function.ts';

interface Room {
  /** Capacity of the KV cache in tokens. Cached keys come first. */
  readonly places: number;
  /** Number of new tokens per call. */
  readonly length: number;
}

/**
 * Feeds a mask of shape [1, length, capacity + length], negative where a key is hidden, for each sliding-window layer
 * by path. Layers with the same window size share a mask.
 */
export function fedWindows<Step extends { readonly before: number }>(
  attentions: readonly Layer[],
  feed: Feed<Step>,
  room: Room,
): ReadonlyMap<string, tf.Tensor> {
  const sliding = attentions.filter((layer) => Number.isFinite(windowOf(layer)));
  const windows = [...new Set(sliding.map(windowOf))];
  const fed = windows.map((window) => feed(({ before }) => seenWithin(window, before, room)));
  return new Map(sliding.map((layer) => [layer.path, fed[windows.indexOf(windowOf(layer))] as tf.Tensor]));
}

function seenWithin(window: number, before: number, { places, length }: Room): tf.Tensor {
  const keys = places + length;
  const seen = new Float32Array(length * keys).fill(-1);
  for (let query = 0; query < length; query++) {
    const row = seen.subarray(query * keys, (query + 1) * keys);
    const first = query + 1 - window;
    row.fill(0, Math.max(0, before + first), before);
    row.fill(0, places + Math.max(0, first), places + query + 1);
  }
  return tf.tensor3d(seen, [1, length, keys]);
}
