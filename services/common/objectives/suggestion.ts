// What a model would say if it were one of the people who label: an answer in the form of a label, which they correct,
// and how much the model doubts it, so that they begin where it helps most.

import type { SampleSize } from '../modalities/placement.ts';
import type { FoundEntity } from './token-classification/found-entities.ts';

export interface Suggestion {
  /** From 0 for a sure answer to 1 for a guess. Doubts of two tasks cannot be compared. */
  readonly doubt: number;
  readonly label: SuggestedLabel;
}

/** A label by what is learned of it. Scores go from 0 to 1 and say how sure the model is of one thing. */
export type SuggestedLabel =
  | { readonly kind: 'classes'; readonly name: string; readonly score: number }
  | (SampleSize & { readonly kind: 'boxes'; readonly boxes: readonly SuggestedBox[] })
  | { readonly kind: 'entities'; readonly entities: readonly FoundEntity[] }
  /** A mask, packed by regions.ts because those of many pictures are kept. */
  | { readonly kind: 'masks'; readonly packed: Uint8Array };

export interface SuggestedBox {
  readonly name: string;
  readonly score: number;
  /** Left, top, right and bottom, in pixels of the upright picture. */
  readonly edges: readonly [number, number, number, number];
}

/**
 * The doubt about one of several classes: 1 less the margin by which the first is likelier than the second (margin
 * sampling, Scheffer et al., 2001).
 */
export function doubtOfClasses(probabilities: Float32Array): number {
  let [first, second] = [0, 0];
  for (const one of probabilities) {
    if (one > first) [first, second] = [one, first];
    else if (one > second) second = one;
  }
  return 1 - (first - second);
}

/** The largest of several doubts: what is least sure has to be looked at, however sure the rest is. */
export function largestDoubt(doubts: Iterable<number>): number {
  let largest = 0;
  for (const doubt of doubts) largest = Math.max(largest, doubt);
  return largest;
}
