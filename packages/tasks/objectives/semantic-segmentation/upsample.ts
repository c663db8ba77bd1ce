// Bilinear upsampling of segmentation outputs, with half-pixel centers (align_corners=False).

import type * as tf from '@tensorflow/tfjs-core';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';

/** Returns, for each output position, its two source positions and the weight of the second. */
function interpolationTaps(
  inputSize: number,
  size: number,
): { readonly first: number; readonly second: number; readonly near: number }[] {
  return Array.from({ length: size }, (_, at) => {
    const position = Math.min(inputSize - 1, Math.max(0, ((at + 0.5) * inputSize) / size - 0.5));
    const first = Math.floor(position);
    return { first, second: Math.min(inputSize - 1, first + 1), near: position - first };
  });
}

/**
 * Upsamples `probabilities`, [height, width, classes], and returns the argmax per pixel. Ties go to the first class.
 */
export function upsampledArgmax(
  probabilities: Float32Array,
  { height, width, classes }: GridSize & { readonly classes: number },
  size: GridSize,
): Uint8Array {
  const [rows, columns] = [interpolationTaps(height, size.height), interpolationTaps(width, size.width)];
  const found = new Uint8Array(size.height * size.width);
  const line = new Float64Array(width * classes);
  for (const [y, { first: top, second: bottom, near: weightY }] of rows.entries()) {
    for (let i = 0; i < line.length; i++) {
      const upper = probabilities[top * line.length + i] as number;
      line[i] = upper + weightY * ((probabilities[bottom * line.length + i] as number) - upper);
    }
    for (const [x, { first, second, near }] of columns.entries()) {
      let [best, most] = [0, -1];
      for (let label = 0; label < classes; label++) {
        const left = line[first * classes + label] as number;
        const value = left + near * ((line[second * classes + label] as number) - left);
        if (value > most) [best, most] = [label, value];
      }
      found[y * size.width + x] = best;
    }
  }
  return found;
}

/**
 * Upsamples [samples, height, width, classes] by a factor, using two matmuls so that every engine can differentiate it.
 */
export function upsampleTensor(ops: Ops, x: tf.Tensor, factor: number): tf.Tensor {
  const [samples = 0, height = 0, width = 0, classes = 0] = x.shape;
  const along = (of: tf.Tensor, inputSize: number, shape: number[]): tf.Tensor => {
    const flat = ops.reshape(of, [inputSize, -1]) as tf.Tensor2D;
    return ops.reshape(
      ops.matMul(ops.tensor2d(interpolationMatrix(inputSize, factor), [inputSize * factor, inputSize]), flat),
      shape,
    );
  };
  const rows = along(ops.transpose(x, [1, 0, 2, 3]), height, [height * factor, samples, width, classes]);
  const both = along(ops.transpose(rows, [2, 1, 0, 3]), width, [width * factor, samples, height * factor, classes]);
  return ops.transpose(both, [1, 2, 0, 3]);
}

/** Returns the interpolation matrix, [output size, input size]. */
function interpolationMatrix(inputSize: number, factor: number): Float32Array {
  const matrix = new Float32Array(inputSize * factor * inputSize);
  for (const [at, { first, second, near }] of interpolationTaps(inputSize, inputSize * factor).entries()) {
    for (const [position, share] of [
      [first, 1 - near],
      [second, near],
    ] as const) {
      matrix[at * inputSize + position] = (matrix[at * inputSize + position] as number) + share;
    }
  }
  return matrix;
}
