// Grouped convolution (Xie et al., 2017), built from plain convolutions because tfjs has no groups. Narrow groups are
// bundled under a block-diagonal kernel, because a few wide convolutions are faster than many narrow ones.

import type * as tf from '@tensorflow/tfjs-core';
import type { Ops } from './layer-kind.ts';

/** Maximum input channels per bundle of groups. Changing it changes the summation order, and therefore rounding. */
const bundleChannelsMax = 64;

/** Convolves `x` with a kernel of shape [height, width, channels of a group, filters]. */
export function convolveGroups(
  ops: Ops,
  { x, kernel }: { readonly x: tf.Tensor4D; readonly kernel: tf.Tensor4D },
  convolve: (x: tf.Tensor4D, kernel: tf.Tensor4D) => tf.Tensor,
): tf.Tensor {
  const inputs = kernel.shape[2];
  const groups = x.shape[3] / inputs;
  let bundled = Math.max(1, Math.floor(bundleChannelsMax / inputs));
  while (groups % bundled !== 0) bundled--;
  const bundleKernel = bundled === 1 ? kernel : blockDiagonalKernel(ops, kernel, { groups, bundled });
  if (bundled === groups) return convolve(x, bundleKernel);
  const [parts = [], kernels = []] = [x, bundleKernel].map((whole) =>
    ops.split<tf.Tensor4D>(whole, groups / bundled, 3),
  );
  const convolved = parts.map((part, bundle) => convolve(part, kernels[bundle] as tf.Tensor4D));
  return ops.concat(convolved, 3);
}

/** Builds a bundle's block-diagonal kernel: each filter has zeros for the inputs of the other groups. */
function blockDiagonalKernel(
  ops: Ops,
  kernel: tf.Tensor4D,
  { groups, bundled }: { readonly groups: number; readonly bundled: number },
): tf.Tensor4D {
  const [height, width, inputs, filters] = kernel.shape;
  const groupMask = Float32Array.from({ length: bundled * filters }, (_, i) => {
    const group = Math.floor(((i % filters) * groups) / filters);
    return Number(group % bundled === Math.floor(i / filters));
  });
  const reshaped = ops.reshape(kernel, [height * width, 1, inputs, filters]);
  const repeated = ops.mul(reshaped, ops.tensor(groupMask, [1, bundled, 1, filters]));
  return ops.reshape(repeated, [height, width, bundled * inputs, filters]);
}
