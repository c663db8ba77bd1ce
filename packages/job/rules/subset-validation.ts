// Validation within long epochs (ADR 48).

import type { Problem } from '@thaw/common/schema/problem.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { JobSpec } from '../schema/job.ts';
import { hasVideoLora } from './lora-preset.ts';
import type { RuleText } from './rule.ts';
import { type ScheduleFacts, type StageDraft, withValues } from './stage-draft.ts';

/** A forward pass takes at most half as long as a training step, so the subset adds at most 3.2% to an interval. */
const subsetSamples = 1024;
const intervalSamplesMin = 16_000;
const intervalsMin = 3;

export const subsetValidation: RuleText = {
  name: 'subset-validation',
  when: 'a video job has 48,000 training clips or more, in a stage with rollback that starts from the best epoch',
  sets: 'a validation on 1,024 fixed clips about every 16,000 training clips, which ends a harmful stage',
  why: 'An epoch takes a GPU about an hour.',
};

/** For any stage but the first, whether it is listed or a preset's. */
export function withSubsetValidation(draft: StageDraft, facts: ScheduleFacts): StageDraft {
  const [{ onWorse, onEnter, batchNorm }, { task, train }] = [draft.stage, facts.spec];
  const given = train.schedule?.validationInterval;
  const interval = given ?? intervalSamplesMin;
  const intervals = Math.max(1, Math.floor(facts.trainSamples / interval));
  // The stage's initial model is its baseline, so it must be the one that a rollback would export.
  const hasBaseline = onWorse && onEnter === 'restoreBest' && batchNorm !== 'adapt';
  if (!hasBaseline || !modalityOf(task).opensFiles || (given === undefined && intervals < intervalsMin)) return draft;
  const samples = Math.min(subsetSamples, interval);
  return withValues(draft, facts, [subsetValidation, { subsetValidation: { intervals, samples } }]);
}

export function validationIntervalProblems(spec: JobSpec): Problem[] {
  const given = spec.train.schedule?.validationInterval;
  if (given === undefined || hasVideoLora(spec)) return [];
  const message = `found ${given}, which needs a video job with preset: lp-lora`;
  return [{ path: ['spec', 'train', 'schedule', 'validationInterval'], message }];
}
