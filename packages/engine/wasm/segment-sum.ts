// UnsortedSegmentSum, which the tfjs wasm backend lacks. It is the gradient of a gather, such as an embedding lookup.

import * as tf from '@tensorflow/tfjs-core';
import { composeKernel } from './compose-kernel.ts';

export function composeSegmentSum(): void {
  composeKernel<{ readonly numSegments: number }>('UnsortedSegmentSum', ({ x, segmentIds }, { numSegments }) => {
    const { shape, size } = x as tf.Tensor;
    const rows = shape[0] as number;
    const width = size / Math.max(rows, 1);
    const [values, segments] = [(x as tf.Tensor).dataSync(), (segmentIds as tf.Tensor).dataSync()];
    const sums = new Float32Array(numSegments * width);
    for (let row = 0; row < rows; row++) {
      const segment = segments[row] as number;
      // Rows without a segment are left out, as tfjs defines it.
      if (segment < 0 || segment >= numSegments) continue;
      for (let i = 0; i < width; i++) {
        const at = segment * width + i;
        sums[at] = (sums[at] as number) + (values[row * width + i] as number);
      }
    }
    return tf.tensor(sums, [numSegments, ...shape.slice(1)]);
  });
}
