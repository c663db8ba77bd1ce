// Validates the classification totals that a trainer reports. Each problem is phrased to follow the trainer's name.

import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import type { KeptSample__Output } from '@thaw/proto/gen/thaw/v1/KeptSample.ts';
import { denseOf, sparseProblem, totalOf } from '../../evaluation/sparse-counts.ts';
import { noCounts, retainedSamplesProblem } from '../../evaluation/totals.ts';
import type { Expected } from '../objective.ts';
import { confidenceBins } from './confidence-bins.ts';
import { scoreBins } from './score-bins.ts';
import { topProbabilityBins } from './unknown.ts';

/** The first problem; null when nothing is wrong. */
export function classesProblem(evaluated: Evaluated__Output, expected: Expected): string | null {
  for (const part of evaluated.parts) {
    const problem = partProblem(part, expected);
    if (problem) return `reported part ${part.part}, which ${problem}`;
  }
  return scoresProblem(evaluated, expected.outputs);
}

function partProblem({ count, sums, counts, kept }: EvaluatedPart__Output, expected: Expected): string | null {
  const { outputs: classes, samples, temperatures } = expected;
  const confusion = counts.confusion ?? noCounts;
  const problem = sparseProblem(confusion, classes * classes);
  if (problem) return `has a confusion matrix with ${problem}`;
  const counted = totalOf(confusion);
  if (counted !== count) return `has ${counted} samples in its confusion matrix; expected ${count}`;
  const summed = ['loss', 'topFive', ...temperatures.map((_, i) => `crossEntropy${i}`)];
  const missing = summed.find((name) => !(name in sums));
  if (count > 0 && missing) return `has no sum of ${missing}`;
  const topFive = (sums.topFive ?? 0) / fixedPointScale;
  if (topFive > count) return `has ${topFive} of ${count} samples correct in the top five`;
  const mistakes = kept.mistakes?.samples ?? [];
  const retainedProblem = retainedSamplesProblem(mistakes, samples);
  if (retainedProblem) return `lists errors with ${retainedProblem}`;
  const invalidMistake = mistakes.find((mistake) => !isMistake(mistake, classes));
  if (invalidMistake) return `lists an invalid error: ${JSON.stringify(invalidMistake)}`;
  const topProblem = sparseProblem(counts.topProbability ?? noCounts, topProbabilityBins);
  if (topProblem) return `has top probabilities with ${topProblem}`;
  return confidencesProblem('confidence', counts, count) ?? confidencesProblem('temperedConfidence', counts, count);
}

/** Validates the confidence histograms. They are optional, because they do not affect training. */
function confidencesProblem(name: string, counts: EvaluatedPart__Output['counts'], count: number): string | null {
  const [all, correctCounts] = [counts[name], counts[`${name}Right`] ?? noCounts];
  if (!all) return null;
  const problem = sparseProblem(all, confidenceBins) ?? sparseProblem(correctCounts, confidenceBins);
  if (problem) return `has confidences with ${problem}`;
  const counted = totalOf(all);
  if (counted !== count) return `has ${counted} confidences; expected ${count}, one per sample`;
  const dense = denseOf(all, confidenceBins);
  const hasMore = correctCounts.cells.some((cell, i) => (correctCounts.counts[i] as number) > (dense[cell] as number));
  return hasMore ? 'has a confidence bin with more correct predictions than samples' : null;
}

function isMistake({ rank: probability, about }: KeptSample__Output, classes: number): boolean {
  const { truth = classes, prediction = classes } = about;
  return truth < classes && prediction < classes && truth !== prediction && probability >= 0 && probability <= 1;
}

/** Checks that each sample has one positive score, and one negative score per other class. */
function scoresProblem({ parts, counts }: Evaluated__Output, classes: number): string | null {
  const count = parts.reduce((sum, part) => sum + part.count, 0);
  const columns = [
    ['positive', counts.positiveScores, count],
    ['negative', counts.negativeScores, count * (classes - 1)],
  ] as const;
  for (const [name, scores = noCounts, expected] of columns) {
    const problem = sparseProblem(scores, classes * scoreBins);
    if (problem) return `reported ${name} scores with ${problem}`;
    const total = totalOf(scores);
    if (total !== expected) return `reported ${total} ${name} scores; expected ${expected}`;
  }
  return null;
}
