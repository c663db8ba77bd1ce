// Convolution gradients for the tfjs wasm backend. The backend lacks the filter gradient and both depthwise gradients,
// and computes the input gradient with a naive loop that is eleven times slower than a convolution of that size.

import * as tf from '@tensorflow/tfjs-core';
import { composeKernel } from './compose-kernel.ts';
import {
  convolutionWindow,
  filterCells,
  gatherAtCell,
  paddedInput,
  spreadGradient,
  type WindowAttributes,
} from './window.ts';

type FilterAttributes = WindowAttributes & { readonly filterShape: number[] };
type InputAttributes = WindowAttributes & { readonly inputShape: number[] };

export function composeConvolutionGradients(): void {
  composeKernel<FilterAttributes>('Conv2DBackpropFilter', ({ x, dy }, attributes) =>
    filterGradient(x as tf.Tensor, dy as tf.Tensor, attributes),
  );
  composeKernel<InputAttributes>('Conv2DBackpropInput', ({ dy, filter }, attributes) =>
    inputGradient(dy as tf.Tensor, filter as tf.Tensor, attributes),
  );
  composeKernel<FilterAttributes>('DepthwiseConv2dNativeBackpropFilter', ({ x, dy }, attributes) =>
    depthwiseFilterGradient(x as tf.Tensor, dy as tf.Tensor, attributes),
  );
  composeKernel<InputAttributes>('DepthwiseConv2dNativeBackpropInput', ({ dy, filter }, attributes) =>
    depthwiseInputGradient(dy as tf.Tensor, filter as tf.Tensor, attributes),
  );
}

/** The filter gradient: for each filter cell, the transposed inputs under that cell times the output gradient. */
function filterGradient(x: tf.Tensor, dy: tf.Tensor, attributes: FilterAttributes): tf.Tensor {
  const { filterShape } = attributes;
  const window = convolutionWindow({ input: x.shape, filter: filterShape, isDepthwise: false }, attributes);
  const padded = paddedInput(x, window);
  const gradient = tf.reshape(dy, [-1, window.outChannels]) as tf.Tensor2D;
  const products = filterCells(window).map((cell) => {
    const cellInputs = tf.reshape(gatherAtCell(cell, padded, window), [-1, window.inChannels]) as tf.Tensor2D;
    return tf.matMul(cellInputs, gradient, true, false);
  });
  return tf.reshape(tf.concat(products, 0), filterShape);
}

/** The input's gradient: a convolution with the filter reversed, and its channels and filters exchanged. */
function inputGradient(dy: tf.Tensor, filter: tf.Tensor, attributes: InputAttributes): tf.Tensor {
  const { inputShape } = attributes;
  const window = convolutionWindow({ input: inputShape, filter: filter.shape, isDepthwise: false }, attributes);
  const reversed = tf.transpose(tf.reverse(filter, [0, 1]), [0, 1, 3, 2]) as tf.Tensor4D;
  return tf.conv2d(spreadGradient(dy, window), reversed, 1, 'valid');
}

/**
 * The depthwise filter gradient: for each filter cell, the inputs under that cell times the output gradient, summed over the
 * batch and all output positions.
 */
function depthwiseFilterGradient(x: tf.Tensor, dy: tf.Tensor, attributes: FilterAttributes): tf.Tensor {
  const { filterShape } = attributes;
  const [, , channels, multiplier] = filterShape as [number, number, number, number];
  const window = convolutionWindow({ input: x.shape, filter: filterShape, isDepthwise: true }, attributes);
  const padded = paddedInput(x, window);
  const gradient = tf.reshape(dy, [-1, channels, multiplier]);
  const sums = filterCells(window).map((cell) => {
    const cellInputs = tf.reshape(gatherAtCell(cell, padded, window), [-1, channels, 1]);
    return tf.sum(tf.mul(cellInputs, gradient), 0);
  });
  return tf.reshape(tf.concat(sums, 0), filterShape);
}

/**
 * The depthwise input gradient: a depthwise convolution with the filter reversed, once for each of the outputs that a channel
 * has.
 */
function depthwiseInputGradient(dy: tf.Tensor, filter: tf.Tensor, attributes: InputAttributes): tf.Tensor {
  const { inputShape } = attributes;
  const [height, width, channels, multiplier] = filter.shape as [number, number, number, number];
  const window = convolutionWindow({ input: inputShape, filter: filter.shape, isDepthwise: true }, attributes);
  const reversed = tf.reverse(filter, [0, 1]) as tf.Tensor4D;
  if (multiplier === 1) return tf.depthwiseConv2d(spreadGradient(dy, window), reversed, 1, 'valid');
  const { batchSize, outHeight, outWidth } = window;
  const outputGradients = tf.reshape(dy, [-1, channels, multiplier]);
  const parts = Array.from({ length: multiplier }, (_, output) => {
    const part = tf.reshape(tf.slice(outputGradients, [0, 0, output], [-1, -1, 1]), [
      batchSize,
      outHeight,
      outWidth,
      -1,
    ]);
    const filterSlice = tf.slice(reversed, [0, 0, 0, output], [height, width, channels, 1]);
    return tf.depthwiseConv2d(spreadGradient(part, window), filterSlice, 1, 'valid');
  });
  return tf.addN(parts);
}
