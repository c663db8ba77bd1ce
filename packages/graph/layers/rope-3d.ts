// 3D rotary position embedding (RoPE; Su et al., 2021) for the patches of a clip, as in V-JEPA 2 (Assran et al., 2025).
// One third of each head's dimensions is rotated by the frame index, one by the row and one by the column. Attention
// then depends on relative positions, so a different input size needs no new weights.

import type * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { badConfig, type ConfiguredLayer } from './layer-config.ts';
import type { Ops } from './layer-kind.ts';

/** The number of patches along time, height and width. Patches are ordered by frame, then by row. */
export type PatchGrid = readonly [frames: number, rows: number, columns: number];

/** Reads the `grid` option. Returns null if the layer has none and so uses no 3D RoPE. */
export function patchGridOf(layer: ConfiguredLayer, positions: number): PatchGrid | null {
  const grid = layer.config.grid ?? null;
  if (grid === null) return null;
  const isGrid = Array.isArray(grid) && grid.length === 3;
  if (isGrid && elementsOf(grid) === positions) return grid as unknown as PatchGrid;
  throw badConfig(layer, 'grid', `frames, rows and columns of ${positions} patches`);
}

/** Returns a function that applies 3D RoPE to queries or keys of shape [samples, heads, positions, width]. */
export function rope3d(ops: Ops, grid: PatchGrid, width: number, isCompiled = false): (x: tf.Tensor) => tf.Tensor {
  const positions = grid[0] * grid[1] * grid[2];
  const angles = anglesOf(grid, width);
  const table = (values: Float64Array): tf.Tensor =>
    ops.tensor(Float32Array.from(values), [1, 1, positions, width], 'float32');
  const [cosines, sines] = [table(angles.map(Math.cos)), table(angles.map(Math.sin))];
  const turn = isCompiled && width % 2 === 0 ? turnByReversal(ops, width) : turnByMatmul(ops, width);
  return (x) => {
    const rotated = ops.reshape(turn(x), x.shape);
    // Subtract, as in attention.ts: TensorFlow would fuse a multiplication and an addition into one slow operation.
    return ops.sub(ops.mul(x, cosines), ops.mul(rotated, sines));
  };
}

const ropeTheta = 10_000;

/**
 * Returns the angle for every position and dimension. Adjacent dimensions form a pair but have different angles: the
 * frequencies repeat after half of an axis' dimensions, not per pair. V-JEPA 2 was pretrained this way.
 */
function anglesOf([frames, rows, columns]: PatchGrid, width: number): Float64Array {
  const axisWidth = 2 * Math.floor(Math.floor(width / 3) / 2);
  const half = axisWidth / 2;
  const angles = new Float64Array(frames * rows * columns * width);
  for (let patch = 0; patch * width < angles.length; patch++) {
    const at = [Math.floor(patch / (rows * columns)), Math.floor(patch / columns) % rows, patch % columns];
    for (const [axis, position] of at.entries()) {
      for (let i = 0; i < axisWidth; i++) {
        angles[patch * width + axis * axisWidth + i] = position / ropeTheta ** ((i % half) / half);
      }
    }
  }
  return angles;
}

/** Maps each pair (a, b) to (b, -a). */
type QuarterTurn = (x: tf.Tensor) => tf.Tensor;

/** XLA fuses the reversal with its neighbors, whereas a matmul would be a kernel of its own. */
function turnByReversal(ops: Ops, width: number): QuarterTurn {
  return (x) => ops.mul(ops.reverse(ops.reshape(x, [...x.shape.slice(0, -1), width / 2, 2]), -1), [1, -1]);
}

/** A matmul with a signed permutation matrix is exact. TF32 rounds x, no more than the attention's own matmul does. */
function turnByMatmul(ops: Ops, width: number): QuarterTurn {
  const matrix = new Float32Array(width * width);
  for (let i = 0; i + 1 < width; i += 2) {
    matrix[(i + 1) * width + i] = 1;
    matrix[i * width + i + 1] = -1;
  }
  const permutation = ops.tensor(matrix, [width, width], 'float32');
  return (x) => ops.matMul(ops.reshape(x, [-1, width]), permutation);
}
