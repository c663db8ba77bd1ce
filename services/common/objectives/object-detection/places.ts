// Describes boxes by a grid of places, as FCOS does it (Tian et al., ICCV 2019) with one grid: a place near the middle
// of an object names its class and how far its edges are. There are no anchors, and nothing has to be paired between
// two passes.

import type { Boxes, LabelledBox } from '../label.ts';
import type { GridSize } from '../objective.ts';
import type { Box, FoundBox } from './match-boxes.ts';

/** How many places away from a box's middle a place may be that tells of it. */
const radius = 1.5;
/** Shift of the classes' logits, by which scores begin near 1 in 50, because few places tell of something. */
export const scoreShift = 4;
/** The distance, in places, that an answer of 0 stands for. */
export const usualDistance = 4;

/**
 * Numbers of a place's target: one for each class, four distances, and how much its distances and its classes count.
 */
export const targetNumbers = (classes: number): number => classes + 6;

/**
 * Adds boxes to a target row, [height, width, classes + 6]. Distances are in places, so that they are the same for any
 * size of the picture. Returns the box that each place tells of.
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
  // The smallest box comes last, so that a place tells of what is in front.
  const area = (one: (typeof scaled)[number]): number => (one.right - one.left) * (one.bottom - one.top);
  for (const { box, left, top, right, bottom } of scaled.sort((a, b) => area(b) - area(a))) {
    const { isIgnored } = box;
    for (const { x, y, place } of cellsInside({ left, top, right, bottom, isWhole: isIgnored }, grid)) {
      if (isIgnored) passed.add(place);
      else
        told.set(place, {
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
  /** Whether every place of the object counts, not only those near its middle. */
  readonly isWhole: boolean;
}

function cellsInside({ left, top, right, bottom, isWhole }: Edges, { width, height }: GridSize) {
  const [middleX, middleY] = [(left + right) / 2, (top + bottom) / 2];
  const found: { readonly x: number; readonly y: number; readonly place: number }[] = [];
  for (let row = Math.max(0, Math.floor(top)); row < Math.min(height, bottom); row++) {
    for (let column = Math.max(0, Math.floor(left)); column < Math.min(width, right); column++) {
      const [x, y] = [column + 0.5, row + 0.5];
      const isInside = x > left && x < right && y > top && y < bottom;
      const isNear = Math.abs(x - middleX) <= radius && Math.abs(y - middleY) <= radius;
      if (isInside && (isWhole || isNear)) found.push({ x, y, place: row * width + column });
    }
  }
  if (found.length > 0 || isWhole) return found;
  const [row, column] = [Math.min(height - 1, Math.floor(middleY)), Math.min(width - 1, Math.floor(middleX))];
  return [{ x: column + 0.5, y: row + 0.5, place: row * width + column }];
}

export interface FoundObject extends FoundBox {
  readonly label: number;
}

export interface PlacedObject extends FoundObject {
  /** The number of the place that tells of the object. */
  readonly place: number;
}

const scoreMin = 0.02;
const foundMax = 100;
/** Overlap above which two boxes are taken for one object. */
const overlapMax = 0.4;

/**
 * The objects in an answer, [height, width, classes + 4]: boxes in shares of the picture, the surest first.
 * `isOneThing`: what is in one place has one class, as people expect; evaluations count each class by itself.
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

/** The score, from 0 to 1, that an output stands for. */
export function scoreOf(output: number): number {
  return Math.fround(1 / (1 + Math.exp(scoreShift - output)));
}

/** The distance, in places, that an output stands for. */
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
