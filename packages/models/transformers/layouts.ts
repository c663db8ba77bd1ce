// Converts kernels to PyTorch's layout, and splits and joins fused matrices.

import { filledTensor, largeTensor, rowPieces, storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { channelsLast, transposed } from '@thaw/common/tensors/layouts.ts';
import { elementsOf, type Tensor } from '@thaw/common/tensors/tensor.ts';
import { channelsFirstConstant } from '../onnx/channels-first.ts';

/** Converts [height, width, in, out] to [out, in, height, width]. Large kernels are converted lazily. */
export function channelsFirst(kernel: Tensor): Tensor {
  const [height = 0, width = 0, inputs = 0, outputs = 0] = kernel.shape;
  const shape = [outputs, inputs, height, width];
  const values = (): Float32Array => valuesByChannel(kernel);
  return storedFormOf(kernel) ? largeTensor(shape, { type: 'F32' }, values) : { shape, data: values() };
}

/** Converts [frames, height, width, in, out] to [out, in, frames, height, width]. */
function channelsFirst3d({ shape, data }: Tensor): Tensor {
  const [window, [inputs = 0, outputs = 0]] = [shape.slice(0, 3), shape.slice(3)];
  const flat = { shape: [1, elementsOf(window), inputs, outputs], data };
  return { shape: [outputs, inputs, ...window], data: valuesByChannel(flat) };
}

/** Turns PyTorch's 3D kernel of one frame into a 2D kernel. */
export function withoutTimeAxis({ shape, data }: Tensor): Tensor {
  return { shape: shape.toSpliced(2, 1), data };
}

export function withTimeAxis({ shape, data }: Tensor): Tensor {
  return { shape: shape.toSpliced(2, 0, 1), data };
}

function valuesByChannel({ shape, data }: Tensor): Float32Array {
  const [height = 0, width = 0, inputs = 0, outputs = 0] = shape;
  const flat = { shape: [height * width * inputs, outputs], data };
  return channelsFirstConstant({ shape: [outputs, height, width, inputs], data: transposed(flat).data }).data;
}

/**
 * Zeros for a tensor that was folded into another weight. They are -0, the exact additive identity: adding +0 would
 * change a weight of -0.
 */
export function negativeZeros(shape: readonly number[]): Tensor {
  return filled(shape, -0);
}

/** Splits a matrix's columns, or a vector, into `count` equal parts. */
export function splitColumns({ shape, data }: Tensor, count: number): Tensor[] {
  const totalColumns = shape.at(-1) as number;
  const width = totalColumns / count;
  const rows = data.length / totalColumns;
  return Array.from({ length: count }, (_, part) => {
    const partValues = new Float32Array(rows * width);
    for (let row = 0; row < rows; row++) {
      const from = row * totalColumns + part * width;
      partValues.set(data.subarray(from, from + width), row * width);
    }
    return { shape: [...shape.slice(0, -1), width], data: partValues };
  });
}

/** Lazily joins the parts from splitColumns(). */
export function joinColumns(parts: readonly Tensor[]): Tensor {
  const [first] = parts as readonly [Tensor];
  const width = first.shape.at(-1) as number;
  const totalColumns = width * parts.length;
  const fill = (target: Float32Array): void => {
    for (const [index, part] of parts.entries()) {
      let to = index * width;
      for (const rows of rowPieces(part, width)) {
        for (let from = 0; from < rows.length; from += width, to += totalColumns)
          target.set(rows.subarray(from, from + width), to);
      }
    }
  };
  return filledTensor([...first.shape.slice(0, -1), totalColumns], { type: 'F32' }, { isInParts: false, fill });
}

/** Converts a weight to PyTorch's layout. A model with `hasInputsFirst`, such as GPT-2, stores matrices as Thaw does. */
export function toOriginLayout(tensor: Tensor, { hasInputsFirst = false } = {}): Tensor {
  if (tensor.shape.length === 5) return channelsFirst3d(tensor);
  if (tensor.shape.length === 4) return channelsFirst(tensor);
  return tensor.shape.length === 2 && !hasInputsFirst ? transposed(tensor) : tensor;
}

export function fromOriginLayout(tensor: Tensor, { hasInputsFirst = false } = {}): Tensor {
  if (tensor.shape.length >= 4) return channelsLast(tensor);
  return tensor.shape.length === 2 && !hasInputsFirst ? transposed(tensor) : tensor;
}

export function filled(shape: readonly number[], value: number): Tensor {
  return { shape, data: new Float32Array(elementsOf(shape)).fill(value) };
}
