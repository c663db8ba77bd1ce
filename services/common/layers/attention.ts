// Multi-head scaled dot-product attention over tokens, or over the patches of an image or clip. The layer has no
// weights: earlier layers project the queries, keys and values.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '../errors/thaw-error.ts';
import { capped } from './activation.ts';
import { badConfig, type ConfiguredLayer, countOf, numberOf } from './layer-config.ts';
import type { LayerKind, Ops, Shape } from './layer-kind.ts';
import { patchGridOf, turningBy } from './rope-3d.ts';

/**
 * Scaled dot-product attention (Vaswani et al., 2017). The inputs are queries, keys, values and optionally the token
 * IDs, whose negative entries are masked as padding. Options:
 * - `apart`: padding separates packed sequences, which cannot attend to each other.
 * - `key_heads`: grouped-query attention (GQA). Adjacent query heads share a key/value head (Ainslie et al., 2023).
 * - `grid`: the positions are patches of a clip, with full attention and 3D RoPE.
 * - `causal`: causal mask. `window` restricts it to a sliding window of that many positions.
 * - `scale`: factor on the scores; the default is 1 / sqrt(head dimension). `cap` soft-caps the scores.
 * During generation, the fourth input may have the shape [samples, queries, keys]. It then defines the whole mask.
 */
export const attention: LayerKind = {
  isOwn: true,
  outputShape(layer, inputs) {
    const [queries, keys, values] = inputs;
    if (!queries || !keys || !values || inputs.length > 4)
      throw new ThawError('ModelInvalid', `${layer.path}: found ${inputs.length} inputs; expected 3 or 4`);
    if ((queries[1] as number) % countOf(layer, 'heads') !== 0)
      throw new ThawError(
        'ModelInvalid',
        `${layer.path}: hidden size ${queries[1]} is not divisible by ${layer.config.heads} heads`,
      );
    requireWholeClip(layer, inputs);
    windowOf(layer);
    return [queries[0] as number, (values[1] as number) * sharersOf(layer)];
  },
  dropsItself: true,
  run(ops, { layer, inputs, mask }) {
    const [queries, keys, values, text] = inputs as [tf.Tensor3D, tf.Tensor3D, tf.Tensor3D, tf.Tensor?];
    const heads = countOf(layer, 'heads');
    const keyHeads = heads / sharersOf(layer);
    const [samples, places, width] = queries.shape;
    const apart = (x: tf.Tensor3D, heads = keyHeads): tf.Tensor =>
      ops.transpose(ops.reshape(x, [samples, x.shape[1], heads, x.shape[2] / heads]), [0, 2, 1, 3]);
    // Query heads that share a key head are folded into the sequence axis for the matmul.
    const together = (x: tf.Tensor): tf.Tensor =>
      heads === keyHeads ? x : ops.reshape(x, [samples, keyHeads, sharersOf(layer) * places, x.shape[3] as number]);
    const separate = (x: tf.Tensor): tf.Tensor =>
      heads === keyHeads ? x : ops.reshape(x, [samples, heads, places, x.shape[3] as number]);
    const grid = patchGridOf(layer, places);
    const turned = grid ? turningBy(ops, grid, width / heads) : (x: tf.Tensor) => x;
    const scaled = ops.mul(turned(apart(queries, heads)), numberOf(layer, 'scale', 1 / Math.sqrt(width / heads)));
    const drops = mask !== null && layer.dropout;
    if (grid && !drops) {
      const mixed = mixedInParts(ops, { scaled, keys: turned(apart(keys)), values: apart(values) });
      return ops.reshape(ops.transpose(mixed, [0, 2, 1, 3]), [samples, places, values.shape[2]]);
    }
    let scores = capped(ops, layer, separate(ops.matMul(together(scaled), turned(apart(keys)), false, true)));
    // Masks are subtracted, never added: TensorFlow fuses a rank-4 matmul and an addition into one operation that takes
    // 200 times as long.
    if (layer.config.causal === true && text?.rank !== 3)
      scores = ops.sub(scores, placesOutOfSight(ops, places, keys.shape[1], windowOf(layer)));
    if (text) scores = ops.sub(scores, layer.config.apart === true ? otherTexts(ops, text) : absentPlaces(ops, text));
    const shares = ops.softmax(scores);
    const kept = drops ? ops.mul(shares, mask(layer, shares.shape)) : shares;
    const mixed = separate(ops.matMul(together(kept), apart(values)));
    return ops.reshape(ops.transpose(mixed, [0, 2, 1, 3]), [samples, places, values.shape[2] * sharersOf(layer)]);
  },
  keras: ({ config, ...layer }) => ({
    heads: countOf({ ...layer, config }, 'heads'),
    causal: config.causal === true,
    ...(config.key_heads !== undefined && { key_heads: config.key_heads }),
    ...(config.grid !== undefined && { grid: config.grid }),
    ...(config.window !== undefined && { window: config.window }),
    ...(config.scale !== undefined && { scale: config.scale }),
    ...(config.cap !== undefined && { cap: config.cap }),
  }),
};

/** Returns the sliding-window size, including the query's own position, or infinity if there is no window. */
export function windowOf(layer: ConfiguredLayer): number {
  if (layer.config.window === undefined) return Number.POSITIVE_INFINITY;
  if (layer.config.causal === true) return countOf(layer, 'window');
  throw badConfig(layer, 'window', 'no window unless causal is set');
}

/** Returns the number of query heads per key/value head. */
function sharersOf(layer: ConfiguredLayer): number {
  const heads = countOf(layer, 'heads');
  const sharers = heads / countOf(layer, 'key_heads', heads);
  if (Number.isInteger(sharers)) return sharers;
  throw badConfig(layer, 'key_heads', `a divisor of ${heads}`);
}

/** Rejects text-only options on a patch grid, which supports only unmasked multi-head attention. */
function requireWholeClip(layer: ConfiguredLayer, inputs: readonly Shape[]): void {
  const [[places = 0] = []] = inputs;
  if (patchGridOf(layer, places) === null) return;
  if (numberOf(layer, 'cap', 0) !== 0) throw badConfig(layer, 'cap', 'no cap when grid is set');
  if (sharersOf(layer) === 1 && layer.config.causal !== true && inputs.length === 3) return;
  throw badConfig(layer, 'grid', 'no grid together with key_heads, causal or a padding mask');
}

/**
 * Maximum number of attention scores held at once per clip (128 MB). A clip of 64 frames at 256 x 256 has 32 times as
 * many. The limit does not depend on the batch size, which is dynamic in exported models.
 */
export const scoresMax = 2 ** 25;

interface Apart {
  /** Queries divided by sqrt(head dimension). All three tensors are [samples, heads, positions, width]. */
  readonly scaled: tf.Tensor;
  readonly keys: tf.Tensor;
  readonly values: tf.Tensor;
}

/** Computes attention in chunks of queries, so that at most `most` scores per clip are in memory at once. */
export function mixedInParts(ops: Ops, { scaled, keys, values }: Apart, most = scoresMax): tf.Tensor {
  const [samples = 0, heads = 0, places = 0, width = 0] = scaled.shape;
  const mixedFor = (queries: tf.Tensor): tf.Tensor =>
    ops.matMul(ops.softmax(ops.matMul(queries, keys, false, true)), values);
  const atOnce = Math.max(1, Math.floor(most / (heads * places)));
  if (atOnce >= places) return mixedFor(scaled);
  const parts = Array.from({ length: Math.ceil(places / atOnce) }, (_, part) => {
    const rows = Math.min(atOnce, places - part * atOnce);
    return mixedFor(ops.slice(scaled, [0, 0, part * atOnce, 0], [samples, heads, rows, width]));
  });
  return ops.concat(parts, 2);
}

/** Subtracted from the score of a masked position, so that its softmax weight is zero. */
const unseen = 1e9;

/**
 * Builds the causal and sliding-window mask. The queries are the last positions of the key sequence, because during
 * generation the earlier positions come from the KV cache.
 */
function placesOutOfSight(ops: Ops, queries: number, keys: number, window: number): tf.Tensor {
  const values = new Float32Array(queries * keys);
  for (let i = 0; i < queries; i++) {
    const next = keys - queries + i + 1;
    values.fill(unseen, i * keys, i * keys + Math.max(0, next - window));
    values.fill(unseen, i * keys + next, (i + 1) * keys);
  }
  return ops.tensor(values, [1, 1, queries, keys]);
}

/** Builds the padding mask: relu(-id) is 0 for a token and at least 1 for padding. */
function absentPlaces(ops: Ops, text: tf.Tensor): tf.Tensor {
  const [samples = 0, ...places] = text.shape;
  const shape = [samples, 1, ...[1, ...places].slice(-2)];
  return ops.reshape(ops.mul(ops.minimum(ops.relu(ops.neg(text)), 1), unseen), shape);
}

/**
 * Builds the block-diagonal mask for packed sequences, which are separated by a padding position. A cumulative sum of
 * the padding gives each sequence an even ID and each padding position an odd ID, so no token attends to padding.
 */
function otherTexts(ops: Ops, text: tf.Tensor): tf.Tensor {
  const [samples = 0, places = 0] = text.shape;
  const ones = Float32Array.from({ length: places * places }, (_, i) => Number(Math.floor(i / places) <= i % places));
  const isEmpty = ops.minimum(ops.relu(ops.neg(text)), 1) as tf.Tensor2D;
  const numbers = ops.sub(ops.mul(ops.matMul(isEmpty, ops.tensor2d(ones, [places, places])), 2), isEmpty);
  const between = ops.sub(ops.reshape(numbers, [samples, 1, places, 1]), ops.reshape(numbers, [samples, 1, 1, places]));
  return ops.mul(ops.minimum(ops.square(between), 1), unseen);
}
