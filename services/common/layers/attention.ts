// Attention between the places of a text, or the patches of a picture or a clip. It has no weights: queries, keys and
// values come from the layers before it.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '../errors/thaw-error.ts';
import { capped } from './activation.ts';
import { badConfig, type ConfiguredLayer, countOf, numberOf } from './layer-config.ts';
import type { LayerKind, Ops, Shape } from './layer-kind.ts';
import { patchGridOf, turningBy } from './rope-3d.ts';

/**
 * Attention (Vaswani et al., 2017): scaled dot products of queries and keys, softmax, and the mean of the values that
 * they weigh. Its inputs are queries, keys, values, and maybe the text, whose negative numbers no place looks at; with
 * `apart` they divide the text into several, and no place looks at another one. Where there are fewer heads of keys and
 * values (`key_heads`), neighbouring heads of queries share one (Ainslie et al., 2023). With `grid` the places are
 * patches of a clip, which all see each other, and queries and keys are turned by where they lie.
 *
 * With `causal` a place sees itself and those before it, with `window` so many of them. `scale` is the factor on the
 * products where it is not one over the root of a head's width, and `cap` their soft limit. A program that continues a
 * text may give a row of the text for each query, [samples, queries, keys], which then alone says what is seen.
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
        `${layer.path}: ${queries[1]} do not divide into ${layer.config.heads} heads`,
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
    // Heads that share their keys are multiplied with them as if they were more places of one head.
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
    // Masks are subtracted, never added: TensorFlow makes one operation of a product and a sum of four axes, which
    // takes 200 times as long.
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

/** How many places a query sees, its own included; infinite where it sees all before it. */
export function windowOf(layer: ConfiguredLayer): number {
  if (layer.config.window === undefined) return Number.POSITIVE_INFINITY;
  if (layer.config.causal === true) return countOf(layer, 'window');
  throw badConfig(layer, 'window', 'none without causal');
}

/** How many heads of queries share one of keys and values. */
function sharersOf(layer: ConfiguredLayer): number {
  const heads = countOf(layer, 'heads');
  const sharers = heads / countOf(layer, 'key_heads', heads);
  if (Number.isInteger(sharers)) return sharers;
  throw badConfig(layer, 'key_heads', `a number that divides ${heads}`);
}

/** Refuses a grid of patches beside settings for texts: each patch sees all others, by keys of its own head. */
function requireWholeClip(layer: ConfiguredLayer, inputs: readonly Shape[]): void {
  const [[places = 0] = []] = inputs;
  if (patchGridOf(layer, places) === null) return;
  if (numberOf(layer, 'cap', 0) !== 0) throw badConfig(layer, 'cap', 'none beside a grid');
  if (sharersOf(layer) === 1 && layer.config.causal !== true && inputs.length === 3) return;
  throw badConfig(layer, 'grid', 'none beside key_heads, causal or a text');
}

/**
 * Most scores of a clip that attention over its patches holds at once: 128 MB. One of 64 frames of 256 x 256 has 32
 * times as many. It does not depend on the number of clips, which an exported file leaves open.
 */
export const scoresMax = 2 ** 25;

interface Apart {
  /** Queries, divided by the root of their length: [samples, heads, places, width], as all of them. */
  readonly scaled: tf.Tensor;
  readonly keys: tf.Tensor;
  readonly values: tf.Tensor;
}

/**
 * Mixes the values for some places after the others, so that not all scores are in memory at once: `most` of a clip.
 */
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

/** How much is taken from the score of a place that must not be seen, so that softmax gives it nothing. */
const unseen = 1e9;

/**
 * Marks the places that come after each query, and those before its window. `queries` are the last places of the text
 * that `keys` are of: when a text is continued, earlier ones were asked before.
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

/** Marks places without a token: relu(-id) is 0 where there is one, and at least 1 where there is none. */
function absentPlaces(ops: Ops, text: tf.Tensor): tf.Tensor {
  const [samples = 0, ...places] = text.shape;
  const shape = [samples, 1, ...[1, ...places].slice(-2)];
  return ops.reshape(ops.mul(ops.minimum(ops.relu(ops.neg(text)), 1), unseen), shape);
}

/**
 * Marks, for each place, those of other texts: a row may have several, with an empty place between them. Texts get the
 * even numbers, by the empty places before them, and empty places odd ones, so that no text sees them.
 */
function otherTexts(ops: Ops, text: tf.Tensor): tf.Tensor {
  const [samples = 0, places = 0] = text.shape;
  const ones = Float32Array.from({ length: places * places }, (_, i) => Number(Math.floor(i / places) <= i % places));
  const isEmpty = ops.minimum(ops.relu(ops.neg(text)), 1) as tf.Tensor2D;
  const numbers = ops.sub(ops.mul(ops.matMul(isEmpty, ops.tensor2d(ones, [places, places])), 2), isEmpty);
  const between = ops.sub(ops.reshape(numbers, [samples, 1, places, 1]), ops.reshape(numbers, [samples, 1, 1, places]));
  return ops.mul(ops.minimum(ops.square(between), 1), unseen);
}
