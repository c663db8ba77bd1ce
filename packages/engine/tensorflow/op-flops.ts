// Counts the FLOPs of TensorFlow's matmuls, convolutions and fused attention. As in MFU, other operations count as zero.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { Attributes } from './attributes.ts';

type Shape = readonly number[];

export function flopsOf(type: string, attributes: Attributes, inputs: readonly Shape[], output: Shape): number {
  const [first = [], second = [], third = []] = inputs;
  const convolution = (outputs: Shape, filter: Shape): number =>
    2 * elementsOf(outputs.slice(0, -1)) * elementsOf(filter);
  switch (type.replace('DepthwiseConv2dNative', 'Conv2D')) {
    case 'MatMul':
    case 'BatchMatMulV2':
      return 2 * elementsOf(output) * (first.at(attributes.transpose_a || attributes.adj_x ? -2 : -1) ?? 0);
    case 'Conv2D':
      return convolution(output, second);
    case 'Conv2DBackpropInput':
      return convolution(third, second);
    case 'Conv2DBackpropFilter':
      return convolution(third, output);
    case 'XlaCustomCallV2':
      // The scores that fused attention recomputes in its backward pass do not count.
      return (String(attributes.call_target_name).endsWith('Backward') ? 8 : 4) * elementsOf(first) * (second[2] ?? 0);
    default:
      return 0;
  }
}
