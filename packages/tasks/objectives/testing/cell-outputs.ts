// Test helpers that encode scores and distances as the raw outputs of a detector's grid cell.

import { baseDistance, priorBias } from '../object-detection/fcos.ts';

export function outputOfScore(score: number): number {
  return score === 0 ? -30 : priorBias + Math.log(score / (1 - score));
}

/** Encodes the distances to the left, top, right and bottom edges, given in grid cells. */
export function outputsOfDistances(...distances: readonly number[]): number[] {
  return distances.map((one) => Math.log(one / baseDistance));
}
