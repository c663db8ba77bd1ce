// Resizes the table of places of a network that was trained on pictures of another size, as PyTorch does: each place is
// a weighted mean of those that are nearest to it (Keys, 1981).

import type { Tensor } from '@thaw/common/model/graph.ts';

interface Fitting {
  /** How many rows stand before those of the patches. They stay as they are. */
  readonly tokens: number;
  /** Whether a smaller table takes the mean of all that it leaves out, which PyTorch calls antialiasing. */
  readonly smooths: boolean;
}

/** The table of places for a grid of patches. One that fits, or is of no square grid, is returned as it is. */
export function placesFor(table: Tensor, [rows, columns]: readonly [number, number], how: Fitting): Tensor {
  const [all = 0, width = 0] = table.shape;
  const side = Math.sqrt(all - how.tokens);
  if ((rows === side && columns === side) || !Number.isInteger(side)) return table;
  const [kept, tapsOf] = [how.tokens * width, how.smooths ? smoothTaps : nearestTaps];
  const byRow = resizeAxis(table.data.subarray(kept), { before: 1, from: side, to: rows, after: side * width }, tapsOf);
  const resized = resizeAxis(byRow, { before: rows, from: side, to: columns, after: width }, tapsOf);
  const data = new Float32Array(kept + resized.length);
  data.set(table.data.subarray(0, kept));
  data.set(resized, kept);
  return { shape: [rows * columns + how.tokens, width], data };
}

/** The table with the token of the whole picture added to its first row. A token of another width gives no table. */
export function withTokenAdded({ shape, data }: Tensor, token: Tensor): Tensor {
  const width = token.data.length;
  if (width !== shape[1]) return token;
  return { shape, data: data.map((value, i) => (i < width ? value + (token.data[i] as number) : value)) };
}

interface Axis {
  /** How many numbers the axes before this one have together; `after` is the same for those after it. */
  readonly before: number;
  readonly after: number;
  readonly from: number;
  readonly to: number;
}

/** The places that a new one is made of, each with its factor. `centre`: where it lies among the old ones. */
type Taps = (centre: number, axis: Axis) => readonly (readonly [place: number, factor: number])[];

/** The four nearest places; what lies beyond the border is like the border. */
const nearestTaps: Taps = (centre, { from }) =>
  [0, 1, 2, 3].map((tap) => {
    const first = Math.floor(centre) - 1;
    return [Math.min(Math.max(first + tap, 0), from - 1), weightAt(Math.abs(centre - first - tap), -0.75)];
  });

/** All places within two steps of the coarser grid; what lies beyond the border does not count. */
const smoothTaps: Taps = (centre, { from, to }) => {
  const factors = Array.from({ length: from }, (_, place) =>
    weightAt(Math.abs(centre - place) / Math.max(1, from / to), -0.5),
  );
  const total = factors.reduce((sum, factor) => sum + factor, 0);
  return factors.flatMap((factor, place) => (factor === 0 ? [] : [[place, factor / total] as const]));
};

function resizeAxis(data: Float32Array, axis: Axis, tapsOf: Taps): Float32Array {
  const { before, after, from, to } = axis;
  const resized = new Float32Array(before * to * after);
  for (let place = 0; place < to; place++) {
    const taps = tapsOf(((place + 0.5) * from) / to - 0.5, axis);
    for (let outer = 0; outer < before; outer++) {
      for (let inner = 0; inner < after; inner++) {
        let sum = 0;
        for (const tap of taps) sum += tap[1] * (data[(outer * from + tap[0]) * after + inner] as number);
        resized[(outer * to + place) * after + inner] = sum;
      }
    }
  }
  return resized;
}

function weightAt(distance: number, a: number): number {
  if (distance <= 1) return ((a + 2) * distance - (a + 3)) * distance ** 2 + 1;
  return distance < 2 ? a * (((distance - 5) * distance + 8) * distance - 4) : 0;
}
