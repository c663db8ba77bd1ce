// Describes moments of a video by places in time that follow each other, as ActionFormer does it (Zhang et al., ECCV
// 2022) with one row of places: one near the middle of an action names its class and how far its start and end are.

import type { Boxes } from '../label.ts';
import type { FoundObject } from '../object-detection/places.ts';
import type { GridSize } from '../objective.ts';
import { type Candidate, scoreMin, suppressed } from './suppression.ts';

/** How many places away from a moment's middle a place may be that tells of it, and how much of the moment. */
const radius = 1.5;
const radiusShare = 0.25;
/** Shift of the classes' logits, by which scores begin near 1 in 50, because few places tell of something. */
export const scoreShift = 4;
/** The distance, in places, that an answer of 0 stands for. */
export const usualDistance = 4;
/** Share of the places that usually tell of a moment; losses are divided by as many. */
const usualShare = 1 / 8;

/** Numbers of a place's target: one for each class, two distances, and how much its distances and its classes count. */
export const targetNumbers = (classes: number): number => classes + 4;

/** Adds moments to a target row, [places, classes + 4]. Distances are in places. */
export function addMoments(row: Float32Array, { boxes, width }: Boxes, grid: GridSize): void {
  const numbers = row.length / grid.width;
  const classes = numbers - 4;
  const scale = grid.width / width;
  const part = 1 / (usualShare * grid.width);
  for (let at = 0; at < row.length; at += numbers) {
    row.fill(1, at + classes, at + classes + 2);
    row[at + classes + 3] = part;
  }
  // The shortest moment comes last, so that a place tells of what is inside of another one.
  const moments = boxes
    .map(({ label, isIgnored, edges: [start, , end] }) => {
      return { label, isIgnored, start: start * scale, end: end * scale };
    })
    .sort((a, b) => b.end - b.start - (a.end - a.start));
  for (const { label, isIgnored, start, end } of moments) {
    const middle = (start + end) / 2;
    const near = isIgnored ? end - start : Math.max(radius, radiusShare * (end - start));
    const least = Math.max(start, middle - near);
    const most = Math.min(end, middle + near);
    const first = Math.max(0, Math.ceil(least - 0.5));
    const last = Math.min(grid.width - 1, Math.floor(most - 0.5));
    // A moment between the middles of two places is told by the place that it lies in.
    const places = first <= last ? [first, last] : [Math.floor(middle), Math.floor(middle)];
    for (
      let place = Math.max(0, places[0] as number);
      place <= Math.min(grid.width - 1, places[1] as number);
      place++
    ) {
      const at = place * numbers;
      if (isIgnored) {
        row[at + classes + 3] = 0;
        continue;
      }
      row.fill(0, at, at + classes);
      row[at + label] = 1;
      row[at + classes] = Math.max(0.05, place + 0.5 - start);
      row[at + classes + 1] = Math.max(0.05, end - place - 0.5);
      row[at + classes + 2] = part;
      row[at + classes + 3] = part;
    }
  }
}

/**
 * The moments in an answer, [places, classes + 2], the surest first: boxes of the whole height in shares of the time.
 * `isOneThing`: at one time there is one action, as people expect; evaluations count each class by itself.
 */
export function momentsIn(answer: Float32Array, { width }: GridSize, isOneThing = false): FoundObject[] {
  const numbers = answer.length / width;
  const classes = numbers - 2;
  const all: Candidate[] = [];
  for (let place = 0; place < width; place++) {
    for (let label = 0; label < classes; label++) {
      const score = 1 / (1 + Math.exp(scoreShift - (answer[place * numbers + label] as number)));
      if (!(score >= scoreMin)) continue;
      const far = (i: number): number =>
        usualDistance * Math.exp(Math.min(6, answer[place * numbers + classes + i] as number));
      const start = Math.max(0, place + 0.5 - far(0));
      all.push({ label, score, start, end: Math.min(width, place + 0.5 + far(1)) });
    }
  }
  return suppressed(all, isOneThing).map(({ label, score, start, end }) => {
    return { label, score: Math.fround(score), box: [start / width, 0, (end - start) / width, 1] };
  });
}
