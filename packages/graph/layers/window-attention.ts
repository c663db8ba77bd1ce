// Swin Transformer's shifted-window attention (Liu et al., 2021), with a learned relative position bias instead of
// position embeddings.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ConfiguredLayer, countOf, type Pair, sizesOf } from './layer-config.ts';
import type { LayerKind, Ops } from './layer-kind.ts';

/**
 * Queries, keys and values have the shape [windows, positions per window, width], in row-major order. `window` is the
 * size of a window and `windows` their number, both as [rows, columns]. `wrapped` counts the trailing rows and columns
 * that the cyclic shift wrapped around; attention between them and the other positions is masked.
 */
export const windowAttention: LayerKind = {
  isCustom: true,
  outputShape(layer, inputs) {
    const { window, windows } = layoutOf(layer);
    const [queries = []] = inputs;
    const expectedShape = [windows[0] * windows[1], window[0] * window[1], queries[2] as number];
    const fits = inputs.length === 3 && inputs.every((shape) => shape.join() === expectedShape.join());
    if (fits && (queries[2] as number) % countOf(layer, 'heads') === 0) return queries;
    const expected = `three of shape [${expectedShape.slice(0, 2)},width], with width divisible by ${layer.config.heads} heads`;
    throw new ThawError('ModelInvalid', `${layer.path}: found inputs [${inputs.join('], [')}]; expected ${expected}`);
  },
  weights(layer) {
    const [rows, columns] = layoutOf(layer).window;
    return [{ name: 'distances', shape: [(2 * rows - 1) * (2 * columns - 1), countOf(layer, 'heads')], role: 'bias' }];
  },
  run(ops, { layer, inputs, weight }) {
    const [queries, keys, values] = inputs as [tf.Tensor4D, tf.Tensor4D, tf.Tensor4D];
    const [samples, windows, positions, width] = queries.shape;
    const heads = countOf(layer, 'heads');
    const layout = layoutOf(layer);
    const splitHeads = (x: tf.Tensor): tf.Tensor =>
      ops.transpose(ops.reshape(x, [-1, positions, heads, width / heads]), [0, 2, 1, 3]);
    const products = ops.matMul(ops.mul(splitHeads(queries), (width / heads) ** -0.5), splitHeads(keys), false, true);
    const byWindow = ops.reshape(products, [samples, windows, heads, positions * positions]);
    const biased = ops.add(byWindow, relativePositionBias(ops, weight('distances'), layout.window));
    const scores = Math.max(...layout.wrapped) > 0 ? ops.sub(biased, shiftMask(ops, layout)) : biased;
    const attended = ops.matMul(
      ops.softmax(ops.reshape(scores, [-1, heads, positions, positions])),
      splitHeads(values),
    );
    return ops.reshape(ops.transpose(attended, [0, 2, 1, 3]), queries.shape);
  },
  keras: (layer) => ({ heads: countOf(layer, 'heads'), ...layoutOf(layer) }),
};

type Layout = Readonly<Record<'window' | 'windows' | 'wrapped', Pair>>;

function layoutOf(layer: ConfiguredLayer): Layout {
  const [window, windows] = ['window', 'windows'].map((key) => sizesOf(layer, key)) as [Pair, Pair];
  return { window, windows, wrapped: (layer.config.wrapped ?? [0, 0]) as Pair };
}

/** Returns the relative position bias for each pair of positions in a window: [heads, positions x positions]. */
function relativePositionBias(ops: Ops, distances: tf.Tensor, [rows, columns]: Pair): tf.Tensor {
  const positions = rows * columns;
  const distanceOf = Float32Array.from({ length: positions * positions }, (_, pair) => {
    const [from, to] = [Math.floor(pair / positions), pair % positions];
    const rowOffset = Math.floor(from / columns) - Math.floor(to / columns) + rows - 1;
    return rowOffset * (2 * columns - 1) + (from % columns) - (to % columns) + columns - 1;
  });
  return ops.transpose(ops.gather(distances, ops.cast(ops.tensor1d(distanceOf), 'int32')), [1, 0]);
}

/** Subtracted from masked scores; the value is from the reference implementation. */
const maskPenalty = 100;

/**
 * Masks position pairs that share a window only because of the cyclic shift: [1, windows, 1, positions x positions].
 */
function shiftMask(ops: Ops, { window, windows, wrapped }: Layout): tf.Tensor {
  const [count, positions] = [windows[0] * windows[1], window[0] * window[1]];
  const isWrapped = (axis: 0 | 1, windowIndex: number, position: number): number =>
    Number(windowIndex === windows[axis] - 1 && position >= window[axis] - wrapped[axis]);
  const regionOf = (windowIndex: number, position: number): number =>
    2 * isWrapped(0, Math.floor(windowIndex / windows[1]), Math.floor(position / window[1])) +
    isWrapped(1, windowIndex % windows[1], position % window[1]);
  const penalties = Float32Array.from({ length: count * positions * positions }, (_, i) => {
    const windowIndex = Math.floor(i / positions / positions);
    return regionOf(windowIndex, Math.floor(i / positions) % positions) === regionOf(windowIndex, i % positions)
      ? 0
      : maskPenalty;
  });
  return ops.tensor(penalties, [1, count, 1, positions * positions]);
}
