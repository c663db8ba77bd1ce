// Resizes position embeddings to another image size with bicubic interpolation (Keys, 1981), as PyTorch does.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';

interface ResizeOptions {
  /** Number of prefix token rows before the patch rows. They are copied unchanged. */
  readonly tokens: number;
  /** Whether to antialias when downsampling, like PyTorch's `antialias=True`. */
  readonly antialias: boolean;
}

/** Resizes the embeddings to a patch grid. Returns them unchanged if they already fit or their grid is not square. */
export function resizePositionEmbeddings(
  table: Tensor,
  [rows, columns]: readonly [number, number],
  options: ResizeOptions,
): Tensor {
  const [positionCount = 0, width = 0] = table.shape;
  const side = Math.sqrt(positionCount - options.tokens);
  if ((rows === side && columns === side) || !Number.isInteger(side)) return table;
  const [prefixLength, tapsOf] = [options.tokens * width, options.antialias ? antialiasedTaps : bicubicTaps];
  const byRow = resizeAxis(
    table.data.subarray(prefixLength),
    { before: 1, from: side, to: rows, after: side * width },
    tapsOf,
  );
  const resized = resizeAxis(byRow, { before: rows, from: side, to: columns, after: width }, tapsOf);
  const data = new Float32Array(prefixLength + resized.length);
  data.set(table.data.subarray(0, prefixLength));
  data.set(resized, prefixLength);
  return { shape: [rows * columns + options.tokens, width], data };
}

/** Adds the class token to the first row. A token of the wrong width is returned instead, and fails the shape check. */
export function withClassToken({ shape, data }: Tensor, token: Tensor): Tensor {
  const width = token.data.length;
  if (width !== shape[1]) return token;
  return { shape, data: data.map((value, i) => (i < width ? value + (token.data[i] as number) : value)) };
}

interface Axis {
  /** Product of the dimensions before this axis; `after` is the product of those after it. */
  readonly before: number;
  readonly after: number;
  /** Length of this axis before resizing; `to` is its length afterwards. */
  readonly from: number;
  readonly to: number;
}

/** Returns the source positions and weights for one output position. `center` is its source coordinate. */
type Taps = (center: number, axis: Axis) => readonly (readonly [position: number, factor: number])[];

/** The four nearest positions, with edge replication. */
const bicubicTaps: Taps = (center, { from }) =>
  [0, 1, 2, 3].map((tap) => {
    const first = Math.floor(center) - 1;
    return [Math.min(Math.max(first + tap, 0), from - 1), weightAt(Math.abs(center - first - tap), -0.75)];
  });

/** All positions within two steps of the coarser grid. Positions beyond the border are excluded. */
const antialiasedTaps: Taps = (center, { from, to }) => {
  const factors = Array.from({ length: from }, (_, position) =>
    weightAt(Math.abs(center - position) / Math.max(1, from / to), -0.5),
  );
  const total = factors.reduce((sum, factor) => sum + factor, 0);
  return factors.flatMap((factor, position) => (factor === 0 ? [] : [[position, factor / total] as const]));
};

function resizeAxis(data: Float32Array, axis: Axis, tapsOf: Taps): Float32Array {
  const { before, after, from, to } = axis;
  const resized = new Float32Array(before * to * after);
  for (let position = 0; position < to; position++) {
    const taps = tapsOf(((position + 0.5) * from) / to - 0.5, axis);
    for (let outer = 0; outer < before; outer++) {
      for (let inner = 0; inner < after; inner++) {
        let sum = 0;
        for (const tap of taps) sum += tap[1] * (data[(outer * from + tap[0]) * after + inner] as number);
        resized[(outer * to + position) * after + inner] = sum;
      }
    }
  }
  return resized;
}

/** The cubic convolution kernel, with Keys' coefficient `a`. */
function weightAt(distance: number, a: number): number {
  if (distance <= 1) return ((a + 2) * distance - (a + 3)) * distance ** 2 + 1;
  return distance < 2 ? a * (((distance - 5) * distance + 8) * distance - 4) : 0;
}
