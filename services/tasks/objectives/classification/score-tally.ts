// Accumulates per-class score histograms over the samples that this trainer evaluates. The coordinator computes ROC AUC
// from them. They are pure counts, so the sum does not depend on how samples are distributed.

import type { SparseCounts__Output } from '@thaw/proto/gen/thaw/v1/SparseCounts.ts';
import { sparseOf } from '../../evaluation/sparse-counts.ts';
import { scoreBin, scoreBins } from './score-bins.ts';

export interface ScoreTally {
  /** Adds one sample's prediction. `probabilities` has one entry per class. */
  add(probabilities: Float32Array, truth: number): void;
  readonly positives: SparseCounts__Output;
  readonly negatives: SparseCounts__Output;
}

export function scoreTally(classes: number): ScoreTally {
  const positives = new Uint32Array(classes * scoreBins);
  const negatives = new Uint32Array(classes * scoreBins);
  const count = (into: Uint32Array, index: number, probability: number): void => {
    const cell = index * scoreBins + scoreBin(probability);
    into[cell] = (into[cell] as number) + 1;
  };
  return {
    add(probabilities, truth) {
      for (let index = 0; index < classes; index++) {
        count(index === truth ? positives : negatives, index, probabilities[index] as number);
      }
    },
    get positives() {
      return sparseOf(positives);
    },
    get negatives() {
      return sparseOf(negatives);
    },
  };
}
