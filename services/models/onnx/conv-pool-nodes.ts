// Converts convolution and pooling to ONNX nodes, which are channels-first.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { sameSliding } from '@thaw/common/layers/window.ts';
import type { ConvPoolOperation, Value } from '../program/program.ts';
import { channelsFirstKernel, depthwiseKernel } from './channels-first.ts';
import type { GraphBuilder, NewNode } from './graph-builder.ts';

export function convPoolNode(
  builder: GraphBuilder,
  operation: ConvPoolOperation,
  [x, kernel, bias]: readonly Value[],
): NewNode {
  invariant(x !== undefined, 'a convolution or pooling has an input');
  const image = builder.nameOf(x, 'first');
  const { strides, padding, kind } = operation;
  const [dilations, size] =
    'size' in operation ? [[1, 1] as const, operation.size] : [operation.dilations, kernel?.shape.slice(0, 2) ?? []];
  const sides = size.map((length, i) => {
    const extent = (length - 1) * (dilations[i] as number) + 1;
    return padding === 'same' ? sameSliding(x.shape[i + 1] as number, extent, strides[i] as number).pad : [0, 0];
  });
  const pads = [...sides.map(([before = 0]) => before), ...sides.map(([, after = 0]) => after)];
  const attributes = { kernel_shape: size, strides, pads };
  if (kind === 'maxPool') return { type: 'MaxPool', inputs: [image], attributes };
  if (kind === 'averagePool') return { type: 'AveragePool', inputs: [image], attributes };
  invariant(kernel !== undefined, 'a convolution has a kernel');
  const isDepthwise = kind === 'convByChannel';
  const weights = builder.constant(kernel, isDepthwise ? depthwiseKernel : channelsFirstKernel);
  const group = (x.shape[3] as number) / (isDepthwise ? 1 : (kernel.shape[2] as number));
  const inputs = [image, weights, ...(bias ? [builder.constant(bias)] : [])];
  return { type: 'Conv', inputs, attributes: { ...attributes, dilations, group } };
}
