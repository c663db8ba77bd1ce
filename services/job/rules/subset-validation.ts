// Validation within long epochs (ADR 48).

import type { Problem } from '@thaw/common/schema/problem.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { JobSpec } from '../schema/job.ts';
import { hasClips } from './input-rules.ts';
import { hasLoraPreset } from './lora-preset.ts';
import { isInVersion } from './rule.ts';
import { eachStage, type StageRule } from './stage-draft.ts';

/** A forward pass takes at most half as long as a training step, so the subset adds at most 3.2% to an interval. */
const subsetSamples = 1024;
const intervalSamplesMin = 16_000;
const intervalsMin = 3;

export const subsetValidation: StageRule = {
  name: 'subset-validation',
  since: 6,
  when: 'a video job has 48,000 training clips or more, in a stage with rollback that starts from the best epoch',
  sets: 'a validation on 1,024 fixed clips about every 16,000 training clips, which ends a harmful stage',
  why: 'An epoch takes a GPU about an hour.',
  apply: eachStage(({ onWorse, onEnter, batchNorm }, { spec, trainSamples }, index) => {
    const given = spec.train.schedule?.validationInterval;
    const interval = given ?? intervalSamplesMin;
    const intervals = Math.max(1, Math.floor(trainSamples / interval));
    // The stage's initial model is its baseline, so it must be the one that a rollback would export.
    const hasBaseline = index > 0 && onWorse && onEnter === 'restoreBest' && batchNorm !== 'adapt';
    if (!hasBaseline || !modalityOf(spec.task).opensFiles || (given === undefined && intervals < intervalsMin))
      return null;
    return { subsetValidation: { intervals, samples: Math.min(subsetSamples, interval) } };
  }),
};

export function validationIntervalProblems(spec: JobSpec): Problem[] {
  const given = spec.train.schedule?.validationInterval;
  if (given === undefined || (hasClips(spec) && hasLoraPreset(spec) && isInVersion(subsetValidation, spec))) return [];
  const message = `found ${given}, which needs a video job with preset: lp-lora, and defaults: ${subsetValidation.since} or later`;
  return [{ path: ['spec', 'train', 'schedule', 'validationInterval'], message }];
}
