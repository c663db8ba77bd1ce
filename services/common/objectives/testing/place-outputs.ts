// Test helpers that encode scores and distances as the raw outputs of a detector's grid cell.

import { scoreShift, usualDistance } from '../object-detection/places.ts';

export function outputOfScore(score: number): number {
  return score === 0 ? -30 : scoreShift + Math.log(score / (1 - score));
}

/** Encodes the distances to the left, top, right and bottom edges, given in grid cells. */
export function outputsOfDistances(...places: readonly number[]): number[] {
  return places.map((one) => Math.log(one / usualDistance));
}
