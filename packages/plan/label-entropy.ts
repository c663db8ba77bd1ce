// The training loss of a model that has collapsed, and predicts the labels' frequencies whatever its input is. Pure.

import { countsByClass } from '@thaw/common/data/class-counts.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import type { RateCheckPlan } from '@thaw/job/job-plan.ts';
import type { ResolvedTrain } from '@thaw/job/resolved-job.ts';

/** Empty for losses other than cross-entropy. */
export function labelEntropy(
  { loss, classWeights }: Pick<ResolvedTrain, 'loss' | 'classWeights'>,
  manifest: Parameters<typeof countsByClass>[0],
): Pick<RateCheckPlan, 'labelEntropy'> {
  const { kind, labelSmoothing = 0 } = loss as { readonly kind: string; readonly labelSmoothing?: number };
  const shares = countsByClass(manifest).train.map((count) => count / manifest.sets.train.labels.length);
  const smoothed = (share: number, rest: number): number => (1 - labelSmoothing) * share + labelSmoothing * rest;
  if (kind === 'binaryCrossEntropy') {
    const entropies = shares.map((share) => entropy([smoothed(share, 0.5), 1 - smoothed(share, 0.5)]));
    return { labelEntropy: sumOf(entropies) / shares.length };
  }
  if (kind !== 'crossEntropy') return {};
  const weighted = shares.map((share, label) => share * (classWeights?.[label] ?? 1));
  const meanWeight = sumOf(weighted);
  return { labelEntropy: meanWeight * entropy(weighted.map((one) => smoothed(one / meanWeight, 1 / shares.length))) };
}

function entropy(probabilities: readonly number[]): number {
  return -sumOf(probabilities.map((probability) => (probability > 0 ? probability * Math.log(probability) : 0)));
}
