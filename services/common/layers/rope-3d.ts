// Tells attention where the patches of a clip lie, by rotary positions (Su et al., 2021) along three axes, as V-JEPA 2
// has them (Assran et al., 2025): a third of each head's numbers is turned by the frame, one by the row and one by the
// column. What a query then finds in a key depends on how far apart both are, and nothing has to be learned for another
// size.

import type * as tf from '@tensorflow/tfjs-core';
import { badConfig, type ConfiguredLayer } from './layer-config.ts';
import type { Ops } from './layer-kind.ts';

/** How many patches a clip has along time, height and width. They come frame by frame, and row by row. */
export type PatchGrid = readonly [frames: number, rows: number, columns: number];

/** Reads the setting `grid`; null for a layer without one, whose places are not turned. */
export function patchGridOf(layer: ConfiguredLayer, places: number): PatchGrid | null {
  const grid = layer.config.grid ?? null;
  if (grid === null) return null;
  const isGrid = Array.isArray(grid) && grid.length === 3;
  if (isGrid && grid.reduce((product, size) => product * size, 1) === places) return grid as unknown as PatchGrid;
  throw badConfig(layer, 'grid', `frames, rows and columns of ${places} patches`);
}

/** Returns a function that turns queries or keys of shape [samples, heads, places, width]. */
export function turningBy(ops: Ops, grid: PatchGrid, width: number): (x: tf.Tensor) => tf.Tensor {
  const places = grid[0] * grid[1] * grid[2];
  const angles = anglesOf(grid, width);
  const table = (values: Float64Array): tf.Tensor =>
    ops.tensor(Float32Array.from(values), [1, 1, places, width], 'float32');
  const [cosines, sines] = [table(angles.map(Math.cos)), table(angles.map(Math.sin))];
  const quarter = ops.tensor(quarterTurn(width), [width, width], 'float32');
  return (x) => {
    // A product with zeros and ones changes no bit, and its gradient is one too.
    const turned = ops.reshape(ops.matMul(ops.reshape(x, [-1, width]), quarter), x.shape);
    // As in attention, this is a difference because TensorFlow would make one slow operation of product and sum.
    return ops.sub(ops.mul(x, cosines), ops.mul(turned, sines));
  };
}

const slowest = 10_000;

/**
 * The angle of each number at each place. Neighbours are turned together, but each by an angle of its own: the
 * frequencies repeat after half of an axis' numbers, not pair by pair. V-JEPA 2 has learned with that.
 */
function anglesOf([frames, rows, columns]: PatchGrid, width: number): Float64Array {
  const ofAxis = 2 * Math.floor(Math.floor(width / 3) / 2);
  const half = ofAxis / 2;
  const angles = new Float64Array(frames * rows * columns * width);
  for (let place = 0; place * width < angles.length; place++) {
    const at = [Math.floor(place / (rows * columns)), Math.floor(place / columns) % rows, place % columns];
    for (const [axis, position] of at.entries()) {
      for (let i = 0; i < ofAxis; i++) {
        angles[place * width + axis * ofAxis + i] = position / slowest ** ((i % half) / half);
      }
    }
  }
  return angles;
}

/** The matrix that makes (b, -a) of each pair (a, b). */
function quarterTurn(width: number): Float32Array {
  const matrix = new Float32Array(width * width);
  for (let i = 0; i + 1 < width; i += 2) {
    matrix[(i + 1) * width + i] = 1;
    matrix[i * width + i + 1] = -1;
  }
  return matrix;
}
