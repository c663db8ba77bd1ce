// Decodes instance masks at the original image resolution. A mask cell belongs to an object if it is foreground and its
// predicted box has a higher IoU with that object than with any other.

import { type InstanceMask, maskBounds, maskFromRuns, type Run } from '@thaw/common/labels/instance-mask.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { gridOf } from '../grid-of.ts';
import { splitOutput } from '../object-detection/extra-channels.ts';
import { boxIou, type CellDetection, distanceOf } from '../object-detection/fcos.ts';
import type { Box } from '../object-detection/match-boxes.ts';
import { defaultConfidenceThreshold, type PredictedBox, toOriginalImage } from '../object-detection/predictions.ts';
import type { PredictionContext } from '../objective.ts';
import { cellAt, cellOutputs, maskChannels, maskUpscale } from './mask-targets.ts';

/** Minimum IoU between a cell's box and its object's box. */
export const cellIouMin = 0.2;
/** Converts an IoU margin to a logit, which smooths the boundary between two objects. */
export const iouMarginScale = 16;
/** How far a mask may extend beyond its box, as a fraction of the box's sides. */
export const margin = 0.15;

/** Returns the detections with their masks and the masks' bounding boxes, in descending confidence. */
export function decodeInstanceMasks(
  outputs: Float32Array,
  context: PredictionContext,
  scoreMin: number,
): PredictedBox[] {
  const grid = gridOf(context.grid);
  const { objects, rest } = splitOutput(outputs, grid, maskChannels);
  const cells = cellsIn(rest, grid);
  // Detections below the default confidence threshold do not compete for cells.
  const neighbors = objects.filter(({ score }) => score >= defaultConfidenceThreshold);
  return objects
    .filter(({ score }) => score >= scoreMin)
    .map((object) => {
      const others = neighbors.filter((other) => other !== object);
      const [found, instanceMask] = [
        toOriginalImage(object, context),
        traceMask(fieldOf(object, others, cells), context),
      ];
      return { ...found, edges: maskBounds(instanceMask) ?? found.edges, instanceMask };
    });
}

interface Cells {
  readonly columns: number;
  readonly rows: number;
  /** Foreground logits, [rows, columns]. */
  readonly logits: Float32Array;
  /** Each cell's predicted box in normalized coordinates; absent for background cells. */
  readonly boxes: readonly (Box | undefined)[];
}

function cellsIn(outputs: Float32Array, grid: GridSize): Cells {
  const [columns, rows] = [maskUpscale * grid.width, maskUpscale * grid.height];
  const logits = new Float32Array(rows * columns);
  const boxes = Array.from(logits, (_, number): Box | undefined => {
    const [column, row] = [number % columns, Math.floor(number / columns)];
    const at = cellAt(column, row, grid) * cellOutputs;
    logits[number] = outputs[at] as number;
    if ((outputs[at] as number) <= 0) return undefined;
    const edge = (side: number, middle: number, gridSize: number): number => {
      const signedDistance = (side < 2 ? -1 : 1) * distanceOf(outputs[at + 1 + side] as number);
      return Math.min(1, Math.max(0, ((middle + 0.5) / maskUpscale + signedDistance) / gridSize));
    };
    const [left, top] = [edge(0, column, grid.width), edge(1, row, grid.height)];
    return [left, top, edge(2, column, grid.width) - left, edge(3, row, grid.height) - top];
  });
  return { columns, rows, logits, boxes };
}

/** Mask logits for one object: positive where a cell belongs to it. */
interface Field {
  readonly columns: number;
  readonly rows: number;
  /** The region that the mask is limited to, as normalized left, top, right and bottom. */
  readonly window: readonly [number, number, number, number];
  at(column: number, row: number): number;
}

function fieldOf({ box }: CellDetection, neighbors: readonly CellDetection[], cells: Cells): Field {
  const { columns, rows, logits, boxes } = cells;
  const [left, top, width, height] = box;
  const cache = new Map<number, number>();
  const cellValue = (cell: number, predicted: Box): number => {
    const best = neighbors.reduce((most, other) => Math.max(most, boxIou(predicted, other.box)), cellIouMin);
    const value = Math.min(logits[cell] as number, iouMarginScale * (boxIou(predicted, box) - best));
    cache.set(cell, value);
    return value;
  };
  return {
    columns,
    rows,
    window: [left - margin * width, top - margin * height, left + (1 + margin) * width, top + (1 + margin) * height],
    at(column, row) {
      const cell = Math.min(rows - 1, Math.max(0, row)) * columns + Math.min(columns - 1, Math.max(0, column));
      const predicted = boxes[cell];
      return predicted ? (cache.get(cell) ?? cellValue(cell, predicted)) : (logits[cell] as number);
    },
  };
}

/**
 * Returns the pixels where the bilinearly upsampled field is positive. The field is piecewise linear along each column,
 * so boundaries are solved for directly. Inference never rotates or flips the image.
 */
function traceMask({ columns, rows, window, at }: Field, { placement, size }: PredictionContext): InstanceMask {
  const { map, width, height } = placement;
  /** The first pixel whose center is beyond a normalized input coordinate. */
  const xBeyond = (share: number): number => firstPixelAt((clampToUnit(share) * width - map.left) / map.xx, size.width);
  const yBeyond = (share: number): number =>
    firstPixelAt((clampToUnit(share) * height - map.top) / map.yy, size.height);
  const [top, bottom, right] = [yBeyond(window[1]), yBeyond(window[3]), xBeyond(window[2])];
  const [firstRow, lastRow] = [Math.floor(window[1] * rows - 0.5), Math.ceil(window[3] * rows - 0.5)];
  const runs: Run[] = [];
  for (let x = xBeyond(window[0]); x < right; x++) {
    const gridX = ((map.xx * (x + 0.5) + map.left) / width) * columns - 0.5;
    const column = Math.floor(gridX);
    const valueAt = (row: number): number =>
      at(column, row) + (gridX - column) * (at(column + 1, row) - at(column, row));
    const addRun = (from: number, to: number): void =>
      void runs.push([x * size.height + Math.max(top, from), x * size.height + Math.min(bottom, to)]);
    let [before, start] = [valueAt(firstRow), top];
    for (let row = firstRow + 1; row <= lastRow; row++) {
      const value = valueAt(row);
      if (value > 0 !== before > 0) {
        const border = yBeyond((row - 0.5 + before / (before - value)) / rows);
        if (before > 0) addRun(start, border);
        start = border;
      }
      before = value;
    }
    if (before > 0) addRun(start, bottom);
  }
  return maskFromRuns(runs, size.height);
}

function clampToUnit(share: number): number {
  return Math.min(1, Math.max(0, share));
}

function firstPixelAt(coordinate: number, side: number): number {
  return Math.min(side, Math.max(0, Math.ceil(coordinate - 0.5)));
}
