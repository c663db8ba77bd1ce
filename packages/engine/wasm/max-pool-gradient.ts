// The gradient of max pooling, composed for tfjs' wasm backend, whose own is wrong: it starts the search for the
// largest value of a window above zero, so a window of negative values passes no gradient on.

import * as tf from '@tensorflow/tfjs-core';
import { composeKernel } from './compose-kernel.ts';
import {
  filterCells,
  gatherAtCell,
  paddedInput,
  poolingWindow,
  scatterAtCell,
  unpadded,
  type WindowAttributes,
} from './window.ts';

type PoolAttributes = WindowAttributes & { readonly filterSize: number | [number, number] };

export function composeMaxPoolGradient(): void {
  composeKernel<PoolAttributes>('MaxPoolGrad', ({ dy, input, output }, attributes) => {
    const window = poolingWindow((input as tf.Tensor).shape, attributes);
    return maxPoolGradient(dy as tf.Tensor, { input: input as tf.Tensor, output: output as tf.Tensor, window });
  });
}

interface Pooled {
  readonly input: tf.Tensor;
  readonly output: tf.Tensor;
  readonly window: ReturnType<typeof poolingWindow>;
}

/** Each output's gradient goes to the first cell of its window, in row-major order, that has the maximum value. */
function maxPoolGradient(dy: tf.Tensor, { input, output, window }: Pooled): tf.Tensor {
  const padded = paddedInput(input, window, Number.NEGATIVE_INFINITY);
  let unassigned: tf.Tensor = tf.onesLike(output);
  const parts = filterCells(window).map((cell) => {
    const isLargest = tf.cast(tf.equal(gatherAtCell(cell, padded, window), output), 'float32');
    const chosen = tf.mul(isLargest, unassigned);
    unassigned = tf.sub(unassigned, chosen);
    return scatterAtCell(tf.mul(dy, chosen), cell, window);
  });
  return unpadded(tf.addN(parts), window);
}
