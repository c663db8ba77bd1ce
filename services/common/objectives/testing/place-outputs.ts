// The outputs by which a place of a detector's grid says what a test wants it to say.

import { scoreShift, usualDistance } from '../object-detection/places.ts';

export function outputOfScore(score: number): number {
  return score === 0 ? -30 : scoreShift + Math.log(score / (1 - score));
}

/** `places`: how far the left, top, right and bottom edge are. */
export function outputsOfDistances(...places: readonly number[]): number[] {
  return places.map((one) => Math.log(one / usualDistance));
}
