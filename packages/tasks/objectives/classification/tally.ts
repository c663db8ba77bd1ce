// Accumulates a classifier's predictions under the names that metrics.ts reads. All totals are integers, so they do not
// depend on which trainer computes a part.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { SparseCounts__Output } from '@thaw/proto/gen/thaw/v1/SparseCounts.ts';
import { sparseOf } from '../../evaluation/sparse-counts.ts';
import type { Tally } from '../../evaluation/totals.ts';
import type { Accumulator, EvaluationRequest } from '../objective.ts';
import { argmax } from './argmax.ts';
import { confidenceBin } from './confidence-bins.ts';
import { scoreBin, scoreBins } from './score-bins.ts';
import { atTemperature, lossesAt } from './temperature.ts';
import { topProbabilityBin } from './unknown.ts';

interface ScoreTally {
  /** Adds one sample's prediction. `probabilities` has one entry per class. */
  add(probabilities: Float32Array, truth: number): void;
  readonly positives: SparseCounts__Output;
  readonly negatives: SparseCounts__Output;
}

/** Creates a trainer's accumulator: totals per part, and score histograms over all of its parts. */
export function classAccumulator({ outputs, ...options }: EvaluationRequest): Accumulator<number> {
  const scores = scoreTally(outputs);
  return {
    add(part, { sample, label: truth, outputs: probabilities }) {
      countPrediction(part, { sample, truth, probabilities }, options);
      scores.add(probabilities, truth);
    },
    counts: () => ({ positiveScores: scores.positives, negativeScores: scores.negatives }),
  };
}

export interface ClassifiedSample {
  /** The sample's index in the split. */
  readonly sample: number;
  readonly truth: number;
  /** The probability of each class, [classes]. */
  readonly probabilities: Float32Array;
}

export interface TallyOptions {
  /** Temperatures at which the cross-entropy is summed. */
  readonly temperatures: readonly number[];
  /**
   * Whether to collect report data: confidence histograms (raw and at the first temperature) and the most confident
   * errors.
   */
  readonly isTest: boolean;
  /** Whether the threshold for unknown samples is chosen on this evaluation, at the first temperature. */
  readonly isForThresholds?: boolean | undefined;
}

/** Adds a prediction to the totals. Throws NonFinite if a probability is NaN. */
export function countPrediction(
  tally: Tally,
  classified: ClassifiedSample,
  { temperatures, isTest, isForThresholds }: TallyOptions,
): void {
  const { truth, probabilities, sample } = classified;
  const prediction = argmax(probabilities);
  tally.count('confusion', truth * probabilities.length + prediction);
  tally.add('topFive', rankOf(truth, probabilities) < 5 ? 1 : 0);
  for (const [i, loss] of lossesAt(probabilities, truth, temperatures).entries()) tally.add(`crossEntropy${i}`, loss);
  if (!isTest && !isForThresholds) return;
  const probability = probabilities[prediction] as number;
  if (Number.isNaN(probability))
    throw new ThawError('NonFinite', `the output for ${isTest ? 'test' : 'validation'} sample ${sample} is NaN`);
  const [temperature] = temperatures;
  const tempered =
    temperature === undefined ? probability : (atTemperature(probabilities, temperature)[prediction] as number);
  tally.count('topProbability', topProbabilityBin(tempered));
  if (!isTest) return;
  const isCorrect = truth === prediction;
  countConfidence(tally, 'confidence', probability, isCorrect);
  if (temperature !== undefined) countConfidence(tally, 'temperedConfidence', tempered, isCorrect);
  if (!isCorrect) tally.keep('mistakes', { sample, rank: probability, about: { truth, prediction } });
}

/** Updates a confidence bin's sample count, correct count and probability sum. */
function countConfidence(tally: Tally, name: string, probability: number, isCorrect: boolean): void {
  const cell = confidenceBin(probability);
  tally.count(name, cell);
  tally.count(`${name}Right`, cell, isCorrect ? 1 : 0);
  tally.count(`${name}Sum`, cell, Math.round(probability * fixedPointScale));
}

/** Returns the number of classes ranked above this one. Ties go to the lower index. */
function rankOf(index: number, probabilities: Float32Array): number {
  const classProbability = probabilities[index] as number;
  let rank = 0;
  for (let i = 0; i < probabilities.length; i++) {
    const other = probabilities[i] as number;
    if (other > classProbability || (other === classProbability && i < index)) rank += 1;
  }
  return rank;
}

/**
 * Accumulates per-class score histograms over the samples that this trainer evaluates. The coordinator computes ROC AUC
 * from them. They are pure counts, so the sum does not depend on how samples are distributed.
 */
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
