// The default head of classification, regression and NER: one linear layer on standardized features. It starts near zero
// and grows by the same amount in every epoch, so the epochs pass from strong to weak regularization, and the validation
// loss selects among them (ADR 25).

import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import type { HeadLayer } from '@thaw/graph/head.ts';
import { standardizedFeaturesMax } from '@thaw/graph/standardization.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { StageFacts } from '../job-facts.ts';
import { trainSizeOf } from '../job-facts.ts';
import type { JobSpec } from '../schema/job.ts';
import { type Preset, presetOf } from '../schema/train.ts';
import type { RuleText } from './rule.ts';

export const headFirstRule: RuleText = {
  name: 'head-first',
  when: 'a preset starts with the head alone',
  sets: 'mean pooling in text encoders, and enables the rules for the probe',
  why: 'A frozen [CLS] token is a weak feature.',
};

/** The presets that first train the head alone until it stops improving. */
const headFirst: readonly (Preset | undefined)[] = ['linear-probe', 'last-blocks', 'lp-ft', 'auto'];

export function trainsHeadFirst(spec: JobSpec): boolean {
  const { model, train, task } = spec;
  const preset = presetOf(train.schedule);
  if (preset === 'lp-lora') return true;
  if (model.adapters || objectiveOf(task).predictions.isGenerative) return false;
  return headFirst.includes(preset);
}

/** Whether the job file leaves the head to Thaw. An SGD learning rate holds only for one scale of the features. */
export function allowsLinearProbe(spec: JobSpec): boolean {
  const { sgd, momentum } = spec.train.optimizer ?? {};
  return trainsHeadFirst(spec) && !!objectiveOf(spec.task).linearProbe && !spec.model.head && !sgd && !momentum;
}

export interface ProbeFacts {
  /** Shape of the backbone's output. */
  readonly features: readonly number[];
  readonly trainSamples: number;
  /** The architecture's own head, if it has more layers than the output. */
  readonly usualHead?: readonly HeadChoice[] | undefined;
  readonly hasOwnCut?: boolean | undefined;
  readonly hasPretrainedHead?: boolean | undefined;
}

/** Minimum number of training samples for an architecture's larger head. Attention pooling has a million parameters. */
const largerHeadSamplesMin = 2000;

export function isLinearProbe(spec: JobSpec, facts: ProbeFacts): boolean {
  const { features, trainSamples, usualHead = [], hasPretrainedHead, hasOwnCut } = facts;
  if (!allowsLinearProbe(spec) || hasPretrainedHead || (features.at(-1) ?? 0) > standardizedFeaturesMax) return false;
  // The runs of a recurring job are compared with each other, so its head must not change as the dataset grows.
  const isSmall = spec.repeat !== undefined || trainSamples < largerHeadSamplesMin;
  return isSmall || hasOwnCut || usualHead.length === 0;
}

/** The initial weights are not exactly zero, so that the determinism check sees gradients in the backbone. */
export function probeLayers(output: readonly HeadLayer[]): HeadLayer[] {
  return [
    { kind: 'standardization' },
    ...output.map((layer) => (layer.kind === 'dense' ? { ...layer, deviation: 1e-4 } : layer)),
  ];
}

/**
 * Adam moves each weight by about the learning rate, and a logit by up to `width` times as much. Longer epochs take
 * smaller steps, which reduces the gradient noise in the final weights.
 */
export function probeLearningRate(width: number, stepsPerEpoch: number): number {
  return Number((1.6 / (Math.max(width, 32) * Math.sqrt(stepsPerEpoch))).toPrecision(2));
}

/** Factor on the bias's learning rate. Centered features cannot shift the logit of a rare class; only the bias can. */
export function linearProbeBiasRate(width: number): number {
  return 2 * Math.sqrt(width);
}

/** The number of features, if the head is a linear probe. */
export function probeWidthOf(spec: JobSpec, { features = [], labels, ...facts }: StageFacts): number | undefined {
  const isProbe = isLinearProbe(spec, { ...facts, features, trainSamples: trainSizeOf(labels) });
  return isProbe ? features.at(-1) : undefined;
}
