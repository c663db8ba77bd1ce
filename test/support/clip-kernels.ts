// TensorFlow's native 3D operations, as a reference for tests. Thaw itself builds them from 2D operations.

import * as tf from '@tensorflow/tfjs-core';
import type { OperationInput, TensorflowBackend } from '@thaw/engine/tensorflow/backend.ts';

interface Windows {
  readonly strides: number | readonly number[];
  readonly pad: string;
  readonly filterSize?: number | readonly number[];
  readonly inputShape?: readonly number[];
  readonly filterShape?: readonly number[];
}
type Inputs = Readonly<Record<string, tf.TensorInfo>>;

const alongClip = (sizes: number | readonly number[]): number[] =>
  typeof sizes === 'number' ? [1, sizes, sizes, sizes, 1] : [1, ...sizes, 1];
const shapeOf = (shape: readonly number[] = []) => ({ shape: [shape.length], values: Int32Array.from(shape) });

/** The backend must already be registered. */
export function registerClipKernels(): void {
  register('Conv3D', ({ x, filter }) => [x, filter]);
  register('Conv3DBackpropInputV2', ({ dy, filter }, { inputShape }) => [shapeOf(inputShape), filter, dy]);
  register('Conv3DBackpropFilterV2', ({ x, dy }, { filterShape }) => [x, shapeOf(filterShape), dy]);
  register('MaxPool3D', ({ x }) => [x]);
  register('MaxPool3DGrad', ({ dy, input, output }) => [input, output, dy]);
  register('AvgPool3D', ({ x }) => [x]);
  register('AvgPool3DGrad', ({ dy, input }) => [shapeOf(input?.shape), dy]);
}

function register(type: string, given: (inputs: Inputs, attrs: Windows) => (OperationInput | undefined)[]): void {
  const kernelFunc: tf.KernelFunc = ({ inputs, attrs, backend }) => {
    const windows = attrs as unknown as Windows;
    const { strides, pad, filterSize } = windows;
    const attributes = {
      strides: alongClip(strides),
      padding: pad.toUpperCase(),
      ...(filterSize !== undefined && { ksize: alongClip(filterSize) }),
    };
    const operands = given(inputs as Inputs, windows) as OperationInput[];
    return (backend as TensorflowBackend).operation({ type, inputs: operands, attributes })[0] as tf.TensorInfo;
  };
  tf.registerKernel({ kernelName: type, backendName: 'tensorflow', kernelFunc });
}
