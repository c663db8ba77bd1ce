// Targets and losses for instance masks. Each cell of the detector's grid is subdivided into mask cells. A mask cell
// predicts a foreground logit, as in segmentation, and the box of its object, as in detection. The boxes separate
// touching instances (Hou et al., CVPR 2020), so an image may have any number of them.

import type * as tf from '@tensorflow/tfjs-core';
import { forEachColumnRun, type InstanceMask, maskArea } from '@thaw/common/labels/instance-mask.ts';
import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import type { ExtraChannels, SplitBatch } from '../object-detection/extra-channels.ts';
import { giouLosses } from '../object-detection/losses.ts';

/** The number of mask cells per grid cell, in each direction. */
export const maskUpscale = 4;
/** Outputs per mask cell: the foreground logit and four box distances, encoded as in the detector. */
export const cellOutputs = 5;
/** Targets per mask cell: the foreground fraction, its loss weight, four distances, and their loss weight. */
const cellTargets = 7;

export const maskChannels: ExtraChannels = {
  outputs: maskUpscale ** 2 * cellOutputs,
  targets: maskUpscale ** 2 * cellTargets,
};

/** Returns a mask cell's flat index. The mask cells of one grid cell are contiguous. */
export function cellAt(column: number, row: number, { width }: GridSize): number {
  const gridCell = Math.floor(row / maskUpscale) * width + Math.floor(column / maskUpscale);
  return (gridCell * maskUpscale + (row % maskUpscale)) * maskUpscale + (column % maskUpscale);
}

/** Writes instance masks into a target of shape [grid cells, mask cells, 7]. */
export function addMaskTargets(row: Float32Array, label: Boxes, grid: GridSize): void {
  const cells = row.length / cellTargets;
  const [scaleX, scaleY] = [grid.width / label.width, grid.height / label.height];
  const objects = label.boxes.filter(({ isIgnored }) => !isIgnored);
  const bestCoverage = new Float32Array(cells);
  for (let cell = 0; cell < cells; cell++) row.set([0, 1 / cells, 1, 1, 1, 1, 0], cell * cellTargets);
  for (const crowd of label.boxes.filter(({ isIgnored }) => isIgnored))
    for (const { cell } of coveredBy(crowd, label, grid)) row[cell * cellTargets + 1] = 0;
  // Assign the smallest object last, so that it wins ties for shared cells.
  for (const object of objects.sort(
    (a, b) => maskArea(b.instanceMask as InstanceMask) - maskArea(a.instanceMask as InstanceMask),
  )) {
    const covered = coveredBy(object, label, grid);
    const whole = covered.reduce((sum, { share }) => sum + share, 0);
    const [left, top, right, bottom] = object.edges;
    for (const { cell, x, y, share } of covered) {
      const at = cell * cellTargets;
      row[at] = Math.min(1, (row[at] as number) + share);
      row[at + 1] = 1 / cells;
      if (share < (bestCoverage[cell] as number)) continue;
      bestCoverage[cell] = share;
      const distances = [x - left * scaleX, y - top * scaleY, right * scaleX - x, bottom * scaleY - y];
      row.set(
        distances.map((one) => Math.max(0.05, one)),
        at + 2,
      );
      row[at + 6] = share / whole / objects.length;
    }
  }
}

/** A mask cell that an object's mask overlaps. */
interface Covered {
  readonly cell: number;
  /** The mask cell's center, in grid units. */
  readonly x: number;
  readonly y: number;
  /** The fraction of the cell that the object covers, in (0, 1]. */
  readonly share: number;
}

function coveredBy({ instanceMask }: LabeledBox, { width, height }: Boxes, grid: GridSize): Covered[] {
  const [columns, rows] = [maskUpscale * grid.width, maskUpscale * grid.height];
  const [scaleX, scaleY] = [columns / width, rows / height];
  const shares = new Map<number, number>();
  forEachColumnRun(instanceMask as InstanceMask, (x, top, bottom) => {
    for (let column = Math.floor(x * scaleX); column < Math.min(columns, (x + 1) * scaleX); column++) {
      const overlapWidth = Math.min(column + 1, (x + 1) * scaleX) - Math.max(column, x * scaleX);
      for (let row = Math.floor(top * scaleY); row < Math.min(rows, bottom * scaleY); row++) {
        const overlapHeight = Math.min(row + 1, bottom * scaleY) - Math.max(row, top * scaleY);
        shares.set(row * columns + column, (shares.get(row * columns + column) ?? 0) + overlapWidth * overlapHeight);
      }
    }
  });
  return Array.from(shares, ([number, share]) => {
    const [column, row] = [number % columns, Math.floor(number / columns)];
    // Rounding must not decide between two objects that both cover all of a cell.
    const rounded = Math.fround(Math.min(1, share));
    return {
      cell: cellAt(column, row, grid),
      x: (column + 0.5) / maskUpscale,
      y: (row + 0.5) / maskUpscale,
      share: rounded,
    };
  });
}

/** The weight of the foreground loss relative to the detector's loss. Most cells are easy, so its mean is small. */
const foregroundWeight = 8;

/** Binary cross-entropy of the foreground, plus GIoU loss of the mask cells' boxes. */
export function maskLosses(ops: Ops, { outputs, targets }: SplitBatch): tf.Tensor {
  const [samples = 0] = outputs.shape;
  const partsOf = (of: tf.Tensor, numbers: number, sizes: number[]) =>
    ops.split(ops.reshape(of, [samples, -1, 1, numbers]), sizes, 3);
  const [logits, distances] = partsOf(outputs, cellOutputs, [1, 4]) as [tf.Tensor, tf.Tensor];
  const [share, cellWeights, targetDistances, boxWeights] = partsOf(targets, cellTargets, [1, 1, 4, 1]) as [
    ...[tf.Tensor, tf.Tensor, tf.Tensor, tf.Tensor],
  ];
  const bce = ops.sub(ops.softplus(logits), ops.mul(logits, share));
  const maskLoss = ops.mul(ops.mul(bce, cellWeights), foregroundWeight);
  return ops.sum(ops.add(maskLoss, ops.mul(giouLosses(ops, distances, targetDistances), boxWeights)), [1, 2, 3]);
}
