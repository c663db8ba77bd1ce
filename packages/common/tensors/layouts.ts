// Converts weight layouts from PyTorch and ONNX to TensorFlow. Large tensors are converted lazily.

import { filledTensor, type Layout, rowPieces, storedFormOf } from './large-tensor.ts';
import { elementsOf, type Tensor } from './tensor.ts';

/** Maps each large transposed tensor to its source, so that transposing it back for export is free. */
const transposeSources = new WeakMap<Tensor, Tensor>();

/** Transposes [rows, columns] to [columns, rows]. */
export function transposed(tensor: Tensor): Tensor {
  const known = transposeSources.get(tensor);
  if (known) return known;
  const [rows = 0, columns = 0] = tensor.shape;
  const output = rearranged(tensor, 'transposed', [columns, rows], { rows, inputs: columns, positions: 1 });
  if (storedFormOf(tensor)) transposeSources.set(output, tensor);
  return output;
}

/** Permutes [out, in, height, width] to [height, width, in, out]. 3D kernels have a time axis before the height. */
export function channelsLast(tensor: Tensor): Tensor {
  const [outputs = 0, inputs = 0, ...window] = tensor.shape;
  const dimensions = { rows: outputs, inputs, positions: elementsOf(window) };
  return rearranged(tensor, 'channelsLast', [...window, inputs, outputs], dimensions);
}

export const layouts: Readonly<Record<Layout, (tensor: Tensor) => Tensor>> = { transposed, channelsLast };

/** The dimensions of a permutation from [rows, inputs, positions] to [positions, inputs, rows]. */
interface Dimensions {
  readonly rows: number;
  readonly inputs: number;
  /** Number of kernel positions, such as height × width; 1 for a matrix. */
  readonly positions: number;
}

function rearranged(tensor: Tensor, layout: Layout, shape: readonly number[], dimensions: Dimensions): Tensor {
  const columns = dimensions.inputs * dimensions.positions;
  const fill = (target: Float32Array): void => {
    let firstRow = 0;
    for (const piece of rowPieces(tensor, tileRows * columns)) {
      transposeRows(bitsOf(piece), bitsOf(target).subarray(firstRow), dimensions);
      firstRow += piece.length / columns;
    }
  };
  const form = storedFormOf(tensor);
  if (!form) {
    const data = new Float32Array(tensor.data.length);
    fill(data);
    return { shape, data };
  }
  const { type, location: position, origin } = form;
  const moved = {
    ...(position && { location: { ...position, layouts: [...position.layouts, layout] } }),
    ...(origin !== undefined && { origin: `${origin} ${layout}` }),
  };
  return filledTensor(shape, { type, ...moved }, { isInParts: false, fill });
}

const bitsOf = ({ buffer, byteOffset, length }: Float32Array): Int32Array => new Int32Array(buffer, byteOffset, length);

/** Tile sizes in rows and inputs, chosen to fit the CPU cache. */
const [tileRows, tileInputs] = [32, 64];

/** Transposes whole rows into the first columns of `target`. Unrolling by eight rows makes it three times as fast. */
function transposeRows(source: Int32Array, target: Int32Array, { rows, inputs, positions }: Dimensions): void {
  const columns = inputs * positions;
  const height = source.length / columns;
  for (let left = 0; left < inputs; left += tileInputs) {
    const width = Math.min(tileInputs, inputs - left);
    for (let position = 0; position < positions; position++) {
      const [first, start] = [left * positions + position, (position * inputs + left) * rows];
      let row = 0;
      for (; row + 8 <= height; row += 8) {
        for (let i = 0, from = row * columns + first, to = start + row; i < width; i++, from += positions, to += rows) {
          target[to] = source[from] as number;
          target[to + 1] = source[from + columns] as number;
          target[to + 2] = source[from + 2 * columns] as number;
          target[to + 3] = source[from + 3 * columns] as number;
          target[to + 4] = source[from + 4 * columns] as number;
          target[to + 5] = source[from + 5 * columns] as number;
          target[to + 6] = source[from + 6 * columns] as number;
          target[to + 7] = source[from + 7 * columns] as number;
        }
      }
      for (; row < height; row++) {
        for (let i = 0; i < width; i++)
          target[start + i * rows + row] = source[row * columns + first + i * positions] as number;
      }
    }
  }
}
