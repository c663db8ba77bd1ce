// The head stage of a large `lp-lora` video job only gives LoRA its start, so it trains on a part of the data. A fallback
// stage trains the head on all clips if LoRA is rolled back (ADR 50).

import type { Problem } from '@thaw/common/schema/problem.ts';
import type { SampleLimit } from '@thaw/schedule/resolved-stage.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { hasVideoLora } from './lora-preset.ts';
import type { RuleText } from './rule.ts';
import type { ScheduleFacts } from './stage-draft.ts';

const trainClipsMin = 20_000;
const clipsPerClass = 50;
/** A part of more than half the clips would save little, and a rollback would repeat most of its work. */
const partShareMax = 0.5;
const trainClipsPerValidationClip = 5;
/** Early stopping on fewer clips is too noisy. */
const validationClipsMin = 1000;

export const boundedHead: RuleText = {
  name: 'bounded-head',
  when: 'a video job with `lp-lora` has 40,000 training clips or more, and 100 per class',
  sets: `a head stage on a stratified part: 20,000 training clips or ${clipsPerClass} per class, and a fifth as many for validation. If LoRA is rolled back, the stage \`full-head\` continues the head on all clips`,
  why: 'LoRA trains the head on all clips anyway.',
};

/** The facts with the size of the first stage's training set. The shards stay those of the whole dataset. */
export function withHeadSamples(facts: ScheduleFacts): ScheduleFacts {
  const trainSamples = headLimit(facts)?.train;
  if (trainSamples === undefined) return facts;
  const stepsPerEpoch = Math.ceil(trainSamples / (baseShards(facts.spec.data) * facts.microBatch));
  return { ...facts, trainSamples, stepsPerEpoch };
}

/** Null if the head stage trains on all clips. */
export function headLimit({ spec, labels, trainSamples }: ScheduleFacts): SampleLimit | null {
  if (!hasVideoLora(spec)) return null;
  const given = spec.train.schedule?.headSamples;
  const train = given ?? Math.max(trainClipsMin, clipsPerClass * (labels?.names.length ?? 0));
  if (given === undefined ? train > partShareMax * trainSamples : train >= trainSamples) return null;
  return { train, validation: Math.max(validationClipsMin, Math.ceil(train / trainClipsPerValidationClip)) };
}

export function headSamplesProblems(spec: JobSpec): Problem[] {
  const given = spec.train.schedule?.headSamples;
  if (given === undefined || hasVideoLora(spec)) return [];
  const message = `found ${given}, which needs a video job with preset: lp-lora`;
  return [{ path: ['spec', 'train', 'schedule', 'headSamples'], message }];
}
