// FCOS target assignment and decoding (Tian et al., ICCV 2019) on a single feature level. Grid cells near an object's
// center predict its class and the distances to its edges. There are no anchors, and no matching step between the
// forward and backward pass.

import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { type Box, intersection, type ScoredBox } from './match-boxes.ts';

/** The center-sampling radius, in grid cells. */
const radius = 1.5;
/** Prior bias subtracted from class logits, so that initial scores are near 1/50, because few cells are positive. */
export const priorBias = 4;
/** The distance in grid cells that an output of 0 represents. */
export const baseDistance = 4;

/** Target values per cell: one per class, four distances, and the weights of the box and class losses. */
export const targetChannels = (classes: number): number => classes + 6;

/**
 * Writes boxes into a target of shape [height, width, classes + 6]. Distances are in grid cells, independent of the
 * image size. Returns the box assigned to each positive cell.
 */
export function addBoxTargets(row: Float32Array, label: Boxes, grid: GridSize): ReadonlyMap<number, LabeledBox> {
  const { boxes, width, height } = label;
  const channels = row.length / (grid.height * grid.width);
  const classes = channels - 6;
  const [across, down] = [grid.width / width, grid.height / height];
  const positives = new Map<number, { readonly box: LabeledBox; readonly distances: readonly number[] }>();
  const ignored = new Set<number>();
  const scaled = boxes.map((box) => {
    const [left, top, right, bottom] = box.edges;
    return { box, left: left * across, top: top * down, right: right * across, bottom: bottom * down };
  });
  // Assign the smallest box last, so that it wins ambiguous cells.
  const area = (one: (typeof scaled)[number]): number => (one.right - one.left) * (one.bottom - one.top);
  for (const { box, left, top, right, bottom } of scaled.sort((a, b) => area(b) - area(a))) {
    const { isIgnored } = box;
    for (const { x, y, cell } of cellsInside({ left, top, right, bottom, isWhole: isIgnored }, grid)) {
      if (isIgnored) ignored.add(cell);
      else
        positives.set(cell, {
          box,
          distances: [x - left, y - top, right - x, bottom - y].map((one) => Math.max(0.05, one)),
        });
    }
  }
  const lossWeight = 1 / Math.max(1, positives.size);
  for (let cell = 0; cell < grid.height * grid.width; cell++) {
    const at = cell * channels;
    const one = positives.get(cell);
    if (one) {
      row[at + one.box.label] = 1;
      row.set(one.distances, at + classes);
      row[at + classes + 4] = lossWeight;
    } else row.fill(1, at + classes, at + classes + 4);
    row[at + classes + 5] = !one && ignored.has(cell) ? 0 : lossWeight;
  }
  return new Map(Array.from(positives, ([cell, { box }]) => [cell, box]));
}

/** Like addBoxTargets(), but all objects have the same weight, although a small one has fewer positive cells. */
export function addBalancedBoxTargets(row: Float32Array, label: Boxes, grid: GridSize): void {
  const positives = addBoxTargets(row, label, grid);
  const channels = row.length / (grid.height * grid.width);
  const cellCounts = new Map<LabeledBox, number>();
  for (const box of positives.values()) cellCounts.set(box, (cellCounts.get(box) ?? 0) + 1);
  for (const [cell, box] of positives) {
    const end = (cell + 1) * channels;
    row.fill(1 / (cellCounts.size * (cellCounts.get(box) as number)), end - 2, end);
  }
}

interface Edges {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
  /** Whether to include every cell of the box, not only those near its center. */
  readonly isWhole: boolean;
}

function cellsInside({ left, top, right, bottom, isWhole }: Edges, { width, height }: GridSize) {
  const [middleX, middleY] = [(left + right) / 2, (top + bottom) / 2];
  const found: { readonly x: number; readonly y: number; readonly cell: number }[] = [];
  for (let row = Math.max(0, Math.floor(top)); row < Math.min(height, bottom); row++) {
    for (let column = Math.max(0, Math.floor(left)); column < Math.min(width, right); column++) {
      const [x, y] = [column + 0.5, row + 0.5];
      const isInside = x > left && x < right && y > top && y < bottom;
      const isNear = Math.abs(x - middleX) <= radius && Math.abs(y - middleY) <= radius;
      if (isInside && (isWhole || isNear)) found.push({ x, y, cell: row * width + column });
    }
  }
  if (found.length > 0 || isWhole) return found;
  const [row, column] = [Math.min(height - 1, Math.floor(middleY)), Math.min(width - 1, Math.floor(middleX))];
  return [{ x: column + 0.5, y: row + 0.5, cell: row * width + column }];
}

export interface DetectedObject extends ScoredBox {
  readonly label: number;
}

export interface CellDetection extends DetectedObject {
  /** The index of the grid cell that predicted the object. */
  readonly cell: number;
}

const scoreMin = 0.02;
/** Maximum detections per image, by decoding. */
const detectionsMax = { plain: 100, voting: 300 };
/** The IoU with a detection above which a box votes on its edges. */
const votingIouThreshold = 0.6;
/** The IoU threshold for NMS. */
const nmsIouThreshold = 0.4;

/**
 * Decodes an output, [height, width, classes + 4], to normalized boxes in descending confidence. `isClassAgnostic` selects
 * class-agnostic NMS for display; evaluation uses per-class NMS.
 */
export function decodeObjects(
  output: Float32Array,
  { width, height, decoding }: GridSize,
  isClassAgnostic = false,
): CellDetection[] {
  const channels = output.length / (height * width);
  const classes = channels - 4;
  const all: CellDetection[] = [];
  for (let cell = 0; cell < height * width; cell++) {
    const [x, y] = [(cell % width) + 0.5, Math.floor(cell / width) + 0.5];
    for (let label = 0; label < classes; label++) {
      const score = scoreOf(output[cell * channels + label] as number);
      if (!(score >= scoreMin)) continue;
      const distanceAt = (i: number): number => distanceOf(output[cell * channels + classes + i] as number);
      const within = (value: number, size: number): number => Math.min(size, Math.max(0, value)) / size;
      const [left, top] = [within(x - distanceAt(0), width), within(y - distanceAt(1), height)];
      const box = [
        left,
        top,
        within(x + distanceAt(2), width) - left,
        within(y + distanceAt(3), height) - top,
      ] as const;
      all.push({ label, score, cell, box });
    }
  }
  const kept: CellDetection[] = [];
  for (const one of all.sort((a, b) => b.score - a.score)) {
    if (kept.length === detectionsMax[decoding === 'voting' ? decoding : 'plain']) break;
    if (
      !kept.some(
        (other) => (isClassAgnostic || other.label === one.label) && boxIou(other.box, one.box) > nmsIouThreshold,
      )
    )
      kept.push(one);
  }
  return decoding === 'voting' ? kept.map((one) => ({ ...one, box: votedBox(one, all) })) : kept;
}

/** Box voting (Gidaris and Komodakis, ICCV 2015): the mean of an object's boxes, weighted by their squared scores. */
function votedBox({ label, box }: DetectedObject, candidates: readonly DetectedObject[]): Box {
  const voters = candidates.filter((one) => one.label === label && boxIou(one.box, box) > votingIouThreshold);
  if (voters.length < 2) return box;
  const total = voters.reduce((sum, { score }) => sum + score * score, 0);
  const mean = (i: 0 | 1 | 2 | 3): number =>
    voters.reduce((sum, one) => sum + one.score * one.score * one.box[i], 0) / total;
  return [mean(0), mean(1), mean(2), mean(3)];
}

/** Converts an output to a confidence from 0 to 1. */
export function scoreOf(output: number): number {
  return Math.fround(1 / (1 + Math.exp(priorBias - output)));
}

/** Converts an output to a distance in grid cells. */
export function distanceOf(output: number): number {
  return baseDistance * Math.exp(Math.min(6, output));
}

/** The intersection over union of two boxes. */
export function boxIou(a: Box, b: Box): number {
  const common = intersection(a, b);
  return common / (a[2] * a[3] + b[2] * b[3] - common);
}
