// Puts the numbers of a tensor from the order of PyTorch and ONNX into that of TensorFlow. Those of a large tensor are
// moved when they are asked for.

import type { Tensor } from '../model/graph.ts';
import { type Layout, largeTensor, storedFormOf } from './large-tensor.ts';

/** The tensor that each large one was transposed from: exports turn matrices back, which then takes no work. */
const before = new WeakMap<Tensor, Tensor>();

/** Turns [rows, columns] into [columns, rows]. */
export function transposed(tensor: Tensor): Tensor {
  const known = before.get(tensor);
  if (known) return known;
  const [rows = 0, columns = 0] = tensor.shape;
  const turned = rearranged(tensor, 'transposed', [columns, rows], (data) => turn(data, rows, columns));
  if (storedFormOf(tensor)) before.set(turned, tensor);
  return turned;
}

/** Turns [out, in, height, width] into [height, width, in, out]; kernels of clips have a time before the height. */
export function channelsLast(tensor: Tensor): Tensor {
  const [outputs = 0, inputs = 0, ...window] = tensor.shape;
  const places = window.reduce((product, size) => product * size, 1);
  return rearranged(tensor, 'channelsLast', [...window, inputs, outputs], (data) => {
    const byInput = turn(data, outputs, inputs * places);
    if (places === 1 || inputs === 1) return byInput;
    const byPlace = new Float32Array(data.length);
    for (let row = 0; row < inputs * places; row++) {
      const to = (row % places) * inputs + Math.floor(row / places);
      byPlace.set(byInput.subarray(row * outputs, (row + 1) * outputs), to * outputs);
    }
    return byPlace;
  });
}

export const layouts: Readonly<Record<Layout, (tensor: Tensor) => Tensor>> = { transposed, channelsLast };

function rearranged(
  tensor: Tensor,
  layout: Layout,
  shape: readonly number[],
  move: (data: Float32Array) => Float32Array,
): Tensor {
  const form = storedFormOf(tensor);
  if (!form) return { shape, data: move(tensor.data) };
  const { type, place, origin } = form;
  const moved = {
    ...(place && { place: { ...place, layouts: [...place.layouts, layout] } }),
    ...(origin !== undefined && { origin: `${origin} ${layout}` }),
  };
  return largeTensor(shape, { type, ...moved }, () => move(tensor.data));
}

/** Columns that are turned together, so that what is read and what is written stay in the processor's cache. */
const tileColumns = 64;

/** Transposes a matrix, eight rows at a time: that takes a third of the time of one number after the other. */
function turn(data: Float32Array, rows: number, columns: number): Float32Array {
  const source = new Int32Array(data.buffer, data.byteOffset, data.length);
  const target = new Int32Array(data.length);
  for (let left = 0; left < columns; left += tileColumns) {
    const width = Math.min(tileColumns, columns - left);
    let row = 0;
    for (; row + 8 <= rows; row += 8) {
      for (let i = 0, from = row * columns + left, to = left * rows + row; i < width; i++, from++, to += rows) {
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
    for (; row < rows; row++) {
      for (let i = left; i < left + width; i++) target[i * rows + row] = source[row * columns + i] as number;
    }
  }
  return new Float32Array(target.buffer);
}
