// FCOS target assignment and decoding (Tian et al., ICCV 2019) on a single feature level. Grid cells near an object's
// center predict its class and the distances to its edges. There are no anchors, and no matching step between the
// forward and backward pass.

import type { Boxes, LabelledBox } from '../label.ts';
import type { GridSize } from '../objective.ts';
import type { Box, FoundBox } from './match-boxes.ts';

/** The center-sampling radius, in grid cells. */
const radius = 1.5;
/** Prior bias subtracted from class logits, so that initial scores are near 1/50, because few cells are positive. */
export const scoreShift = 4;
/** The distance in grid cells that an output of 0 represents. */
export const usualDistance = 4;

/** Target values per cell: one per class, four distances, and the weights of the box and class losses. */
export const targetNumbers = (classes: number): number => classes + 6;

/**
 * Writes boxes into a target of shape [height, width, classes + 6]. Distances are in grid cells, independent of the
 * image size. Returns the box assigned to each positive cell.
 */
export function addPlaces(row: Float32Array, label: Boxes, grid: GridSize): ReadonlyMap<number, LabelledBox> {
  const { boxes, width, height } = label;
  const numbers = row.length / (grid.height * grid.width);
  const classes = numbers - 6;
  const [across, down] = [grid.width / width, grid.height / height];
  const told = new Map<number, { readonly box: LabelledBox; readonly distances: readonly number[] }>();
  const passed = new Set<number>();
  const scaled = boxes.map((box) => {
    const [left, top, right, bottom] = box.edges;
    return { box, left: left * across, top: top * down, right: right * across, bottom: bottom * down };
  });
  // Assign the smallest box last, so that it wins ambiguous cells.
  const area = (one: (typeof scaled)[number]): number => (one.right - one.left) * (one.bottom - one.top);
  for (const { box, left, top, right, bottom } of scaled.sort((a, b) => area(b) - area(a))) {
    const { isIgnored } = box;
    for (const { x, y, cell } of cellsInside({ left, top, right, bottom, isWhole: isIgnored }, grid)) {
      if (isIgnored) passed.add(cell);
      else
        told.set(cell, {
          box,
          distances: [x - left, y - top, right - x, bottom - y].map((one) => Math.max(0.05, one)),
        });
    }
  }
  const part = 1 / Math.max(1, told.size);
  for (let place = 0; place < grid.height * grid.width; place++) {
    const at = place * numbers;
    const one = told.get(place);
    if (one) {
      row[at + one.box.label] = 1;
      row.set(one.distances, at + classes);
      row[at + classes + 4] = part;
    } else row.fill(1, at + classes, at + classes + 4);
    row[at + classes + 5] = !one && passed.has(place) ? 0 : part;
  }
  return new Map(Array.from(told, ([place, { box }]) => [place, box]));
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

export interface FoundObject extends FoundBox {
  readonly label: number;
}

export interface PlacedObject extends FoundObject {
  /** The index of the grid cell that predicted the object. */
  readonly place: number;
}

const scoreMin = 0.02;
const foundMax = 100;
/** The IoU threshold for NMS. */
const overlapMax = 0.4;

/**
 * Decodes an output, [height, width, classes + 4], to normalized boxes in descending confidence. `isOneThing` selects
 * class-agnostic NMS for display; evaluation uses per-class NMS.
 */
export function objectsIn(answer: Float32Array, { width, height }: GridSize, isOneThing = false): PlacedObject[] {
  const numbers = answer.length / (height * width);
  const classes = numbers - 4;
  const all: PlacedObject[] = [];
  for (let place = 0; place < height * width; place++) {
    const [x, y] = [(place % width) + 0.5, Math.floor(place / width) + 0.5];
    for (let label = 0; label < classes; label++) {
      const score = scoreOf(answer[place * numbers + label] as number);
      if (!(score >= scoreMin)) continue;
      const far = (i: number): number => distanceOf(answer[place * numbers + classes + i] as number);
      const within = (value: number, size: number): number => Math.min(size, Math.max(0, value)) / size;
      const [left, top] = [within(x - far(0), width), within(y - far(1), height)];
      const box = [left, top, within(x + far(2), width) - left, within(y + far(3), height) - top] as const;
      all.push({ label, score, place, box });
    }
  }
  const kept: PlacedObject[] = [];
  for (const one of all.sort((a, b) => b.score - a.score)) {
    if (kept.length === foundMax) break;
    if (!kept.some((other) => (isOneThing || other.label === one.label) && shareOf(other.box, one.box) > overlapMax))
      kept.push(one);
  }
  return kept;
}

/** Converts an output to a confidence from 0 to 1. */
export function scoreOf(output: number): number {
  return Math.fround(1 / (1 + Math.exp(scoreShift - output)));
}

/** Converts an output to a distance in grid cells. */
export function distanceOf(output: number): number {
  return usualDistance * Math.exp(Math.min(6, output));
}

/** The intersection over union of two boxes. */
export function shareOf([x, y, width, height]: Box, [left, top, across, down]: Box): number {
  const common = [
    Math.min(x + width, left + across) - Math.max(x, left),
    Math.min(y + height, top + down) - Math.max(y, top),
  ];
  const both = Math.max(0, common[0] as number) * Math.max(0, common[1] as number);
  return both / (width * height + across * down - both);
}
