// `train.schedule.headSamples` trains the head stage of an `lp-lora` video job on a part of the data. A fallback stage trains
// the head on all clips if LoRA is rolled back (ADR 50).

import type { Problem } from '@thaw/common/schema/problem.ts';
import type { SampleLimit } from '@thaw/schedule/resolved-stage.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { hasVideoLora } from './lora-preset.ts';
import type { RuleText } from './rule.ts';
import type { ScheduleFacts } from './stage-draft.ts';

const trainClipsPerValidationClip = 5;
/** Early stopping on fewer clips is too noisy. */
const validationClipsMin = 1000;

export const boundedHead: RuleText = {
  name: 'bounded-head',
  when: 'a video job with `lp-lora` sets `train.schedule.headSamples`',
  sets: 'a head stage on a stratified part of that size, and a fifth as many clips for validation. If LoRA is rolled back, the stage `full-head` continues the head on all clips',
  why: 'The exported model must have seen all clips.',
};

/** The facts with the size of the first stage's training set. The shards stay those of the whole dataset. */
export function withHeadSamples(facts: ScheduleFacts): ScheduleFacts {
  const trainSamples = headLimit(facts)?.train;
  if (trainSamples === undefined) return facts;
  const stepsPerEpoch = Math.ceil(trainSamples / (baseShards(facts.spec.data) * facts.microBatch));
  return { ...facts, trainSamples, stepsPerEpoch };
}

/** Null if the head stage trains on all clips. */
export function headLimit({ spec, trainSamples }: ScheduleFacts): SampleLimit | null {
  const train = spec.train.schedule?.headSamples;
  if (!hasVideoLora(spec) || train === undefined || train >= trainSamples) return null;
  return { train, validation: Math.max(validationClipsMin, Math.ceil(train / trainClipsPerValidationClip)) };
}

export function headSamplesProblems(spec: JobSpec): Problem[] {
  const given = spec.train.schedule?.headSamples;
  if (given === undefined || hasVideoLora(spec)) return [];
  const message = `found ${given}, which needs a video job with preset: lp-lora`;
  return [{ path: ['spec', 'train', 'schedule', 'headSamples'], message }];
}
