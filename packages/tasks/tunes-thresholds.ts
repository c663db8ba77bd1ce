// Decides whether a job chooses thresholds on its validation set after training.

import type { Objective } from './objectives/objective.ts';

export function tunesThresholds({ evaluation }: Pick<Objective, 'evaluation'>, validationSamples: number): boolean {
  const { thresholds, confidenceThreshold } = evaluation;
  if (confidenceThreshold === undefined) return thresholds !== undefined;
  return validationSamples >= (confidenceThreshold.samplesMin ?? 0);
}
