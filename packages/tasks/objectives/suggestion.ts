// Pre-annotations for active learning: a predicted label for annotators to correct, and the model's uncertainty, so
// that they can start with the most informative samples.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { PredictedEntity } from './token-classification/decode-entities.ts';

export interface Suggestion {
  /** The model's uncertainty, from 0 (certain) to 1 (a guess). Values are not comparable between tasks. */
  readonly doubt: number;
  readonly label: SuggestedLabel;
}

/** A suggested label, by label type. Scores are confidences from 0 to 1. */
export type SuggestedLabel =
  | { readonly kind: 'classes'; readonly name: string; readonly score: number }
  | (SampleSize & { readonly kind: 'boxes'; readonly boxes: readonly SuggestedBox[] })
  | { readonly kind: 'entities'; readonly entities: readonly PredictedEntity[] }
  /** A mask, packed because the masks of many images are held at once. */
  | { readonly kind: 'masks'; readonly packed: Uint8Array };

export interface SuggestedBox {
  readonly name: string;
  readonly score: number;
  /** Left, top, right and bottom, in pixels of the upright image. */
  readonly edges: readonly [number, number, number, number];
}

/** Returns 1 minus the margin between the top two probabilities (margin sampling; Scheffer et al., 2001). */
export function marginUncertainty(probabilities: Float32Array): number {
  let [first, second] = [0, 0];
  for (const one of probabilities) {
    if (one > first) [first, second] = [one, first];
    else if (one > second) second = one;
  }
  return 1 - (first - second);
}

/** Returns the maximum uncertainty: one uncertain item requires review, however certain the others are. */
export function maxUncertainty(uncertainties: Iterable<number>): number {
  let largest = 0;
  for (const uncertainty of uncertainties) largest = Math.max(largest, uncertainty);
  return largest;
}
