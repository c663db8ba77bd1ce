// Scores frozen features by the out-of-fold predictions of a linear probe, for classes and tags.

import { meanOf } from '../evaluation/mean.ts';
import { argmax } from '../objectives/classification/argmax.ts';
import { type HeadSample, outOfFoldPredictions, type ProbeOptions } from './linear-probe.ts';
import type { Matrix } from './matrix.ts';

/** A feature vector with its class or its tags, which are numbered from 0. */
export interface Example extends Omit<HeadSample, 'targets'> {
  readonly labels: readonly number[];
}

export function canCrossValidate(examples: readonly Example[]): boolean {
  return new Set(examples.map(({ fold }) => fold)).size > 1;
}

/** Returns [examples, classes] scores. */
export function predictLabels(examples: readonly Example[], classes: number, options: ProbeOptions): Promise<Matrix> {
  const withTargets = examples.map(({ features, fold, labels }) => {
    const targets = new Float64Array(classes);
    for (const label of labels) targets[label] = 1;
    return { features, fold, targets };
  });
  return outOfFoldPredictions(withTargets, options);
}

export function probeAccuracy(examples: readonly Example[], predictions: Matrix): number {
  return meanOf(predictions.map((scores, i) => Number(argmax(scores) === examples[i]?.labels[0])));
}

/** The mean over the tags that occur. */
export function probeAveragePrecision(examples: readonly Example[], predictions: Matrix): number {
  const averagePrecision = (tag: number): number => {
    const scored = examples.map(({ labels }, i) => ({ has: labels.includes(tag), score: predictions[i]?.[tag] ?? 0 }));
    const ranks = scored.sort((a, b) => b.score - a.score).flatMap(({ has }, rank) => (has ? [rank + 1] : []));
    return meanOf(ranks.map((rank, found) => (found + 1) / rank));
  };
  return meanOf([...new Set(examples.flatMap(({ labels }) => labels))].map(averagePrecision));
}
