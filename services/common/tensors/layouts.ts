// Puts the numbers of a tensor from the order of PyTorch and ONNX into that of TensorFlow. Those of a large tensor are
// moved when they are asked for.

import type { Tensor } from '../model/graph.ts';
import { elementsOf } from '../model/weights/parameters.ts';
import { filledTensor, type Layout, rowPieces, storedFormOf } from './large-tensor.ts';

/** The tensor that each large one was transposed from: exports turn matrices back, which then takes no work. */
const before = new WeakMap<Tensor, Tensor>();

/** Turns [rows, columns] into [columns, rows]. */
export function transposed(tensor: Tensor): Tensor {
  const known = before.get(tensor);
  if (known) return known;
  const [rows = 0, columns = 0] = tensor.shape;
  const turned = rearranged(tensor, 'transposed', [columns, rows], { rows, inputs: columns, places: 1 });
  if (storedFormOf(tensor)) before.set(turned, tensor);
  return turned;
}

/** Turns [out, in, height, width] into [height, width, in, out]; kernels of clips have a time before the height. */
export function channelsLast(tensor: Tensor): Tensor {
  const [outputs = 0, inputs = 0, ...window] = tensor.shape;
  const sides = { rows: outputs, inputs, places: elementsOf(window) };
  return rearranged(tensor, 'channelsLast', [...window, inputs, outputs], sides);
}

export const layouts: Readonly<Record<Layout, (tensor: Tensor) => Tensor>> = { transposed, channelsLast };

/** The sides of numbers that go from [rows, inputs, places] to [places, inputs, rows]. */
interface Sides {
  readonly rows: number;
  readonly inputs: number;
  readonly places: number;
}

function rearranged(tensor: Tensor, layout: Layout, shape: readonly number[], sides: Sides): Tensor {
  const columns = sides.inputs * sides.places;
  const fill = (target: Float32Array): void => {
    let firstRow = 0;
    for (const piece of rowPieces(tensor, rowsAtOnce * columns)) {
      turn(bitsOf(piece), bitsOf(target).subarray(firstRow), sides);
      firstRow += piece.length / columns;
    }
  };
  const form = storedFormOf(tensor);
  if (!form) {
    const data = new Float32Array(tensor.data.length);
    fill(data);
    return { shape, data };
  }
  const { type, place, origin } = form;
  const moved = {
    ...(place && { place: { ...place, layouts: [...place.layouts, layout] } }),
    ...(origin !== undefined && { origin: `${origin} ${layout}` }),
  };
  return filledTensor(shape, { type, ...moved }, { isInParts: false, fill });
}

const bitsOf = ({ buffer, byteOffset, length }: Float32Array): Int32Array => new Int32Array(buffer, byteOffset, length);

/** Rows that are read together, and inputs that are turned together, so that all stays in the processor's cache. */
const [rowsAtOnce, tileInputs] = [32, 64];

/**
 * Turns some whole rows into the first columns of `target`, eight at a time: that takes a third of the time of one number
 * after the other.
 */
function turn(source: Int32Array, target: Int32Array, { rows, inputs, places }: Sides): void {
  const columns = inputs * places;
  const height = source.length / columns;
  for (let left = 0; left < inputs; left += tileInputs) {
    const width = Math.min(tileInputs, inputs - left);
    for (let place = 0; place < places; place++) {
      const [first, start] = [left * places + place, (place * inputs + left) * rows];
      let row = 0;
      for (; row + 8 <= height; row += 8) {
        for (let i = 0, from = row * columns + first, to = start + row; i < width; i++, from += places, to += rows) {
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
          target[start + i * rows + row] = source[row * columns + first + i * places] as number;
      }
    }
  }
}
