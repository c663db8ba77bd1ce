// The preset `lp-lora`: a linear probe on cached features, then LoRA with fresh augmentation in every epoch. Video jobs
// have their own LoRA stage in video-recipe.ts.

import type { Problem } from '@thaw/common/schema/problem.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { allAdapters, layersMatching } from '@thaw/graph/stages/select.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { fineTuningBatch } from './fine-tuning-stage.ts';
import { hasClips } from './input-rules.ts';
import { headStage, presetStage } from './preset-stages.ts';
import type { Rule, RuleContext, RuleText } from './rule.ts';
import type { ScheduleFacts, StageDraft, StageValues } from './stage-draft.ts';
import {
  cosinePatience,
  defaultMicroBatch,
  halfEpochWarmup,
  inEpochs,
  stopOn,
  withHead,
  withValues,
} from './stage-draft.ts';

export function hasLoraPreset({ train }: JobSpec): boolean {
  return train.schedule?.preset === 'lp-lora';
}

export function hasVideoLora(spec: JobSpec): boolean {
  return hasClips(spec) && hasLoraPreset(spec);
}

const defaultEpochs = 5;
const peakLearningRate = 1e-3;
const microBatchMin = 2;
export const loraRank = 16;
export const attentionLayers = ['query', 'key', 'value', 'output'];

/** The head stage runs without augmentation and adapters, so its features can be cached and serve other jobs. */
export const beforeLora: StageValues = { views: 'plain', skipsAdapters: true };

export function lpLora(facts: ScheduleFacts): StageDraft[] {
  const { spec, trainSamples, epochs = defaultEpochs } = facts;
  const head = withValues(headStage(facts), facts, [loraRules.stage, beforeLora]);
  const microBatch = loraMicroBatch(facts);
  const values: StageValues = {
    length: inEpochs(epochs),
    microBatch,
    advanceOn: stopOn({ metric: loraMetric(spec), patience: cosinePatience(epochs), baseline: 'previousStage' }),
    learningRate: facts.isRateSet ? facts.learningRate : peakLearningRate,
    warmupSteps: halfEpochWarmup(trainSamples / baseShards(spec.data) / microBatch),
    onWorse: 'rollbackTies',
    ...freshViews(facts),
  };
  const lora = presetStage(facts, loraBase(facts), [loraRules.stage, values], [loraRules.clipping, { clipNorm: 1 }]);
  const headRateFactor = Number(Math.min(1, head.stage.learningRate / lora.stage.learningRate).toPrecision(2));
  return [head, withValues(lora, facts, [loraRules.headRate, { headRateFactor }])];
}

/** The values that all LoRA stages share. */
export function loraBase(facts: ScheduleFacts) {
  const select = withHead(allAdapters, facts);
  return { name: 'lora', select, curve: 'cosine', optimizerState: 'reset', onEnter: 'restoreBest' } as const;
}

export function freshViews({ spec, samples }: ScheduleFacts): StageValues {
  return spec.data.views === undefined && samples?.augment.length ? { views: 'fresh' } : {};
}

export type MicroBatchFacts = Pick<ScheduleFacts, 'spec' | 'trainSamples' | 'microBatchMax'>;

export function loraMicroBatch({ spec: { task, train, data }, trainSamples, ...facts }: MicroBatchFacts): number {
  const { microBatchMax = modalityOf(task).opensFiles ? microBatchMin : defaultMicroBatch } = facts;
  const fitted = Math.floor(trainSamples / baseShards(data) / fineTuningBatch.epochSteps);
  return train.microBatch ?? Math.max(microBatchMin, Math.min(defaultMicroBatch, microBatchMax, fitted));
}

/** The validation metric by which the LoRA stage is judged. */
export function loraMetric({ task, train, output }: JobSpec): string {
  const [mainMetric = 'loss'] = Object.keys(objectiveOf(task).metrics);
  return output.metric ?? (train.classWeights ? 'balancedAccuracy' : mainMetric);
}

/** Patterns for a transformer's patch embedding and these layers of its blocks, or else for the last third of the blocks. */
export function loraLayers(trunk: Graph, blockLayers = attentionLayers): string[] {
  const exists = (pattern: string): boolean => layersMatching(trunk, pattern).length > 0;
  const inBlocks = (name: string): string => `backbone/block_*_${name}`;
  if (!attentionLayers.map(inBlocks).every(exists)) return [`last(${Math.ceil(blocksOf(trunk).length / 3)})`];
  return ['backbone/patches', ...blockLayers.map(inBlocks)].filter(exists);
}

export function loraPresetProblems(spec: JobSpec): Problem[] {
  const isSupported = objectiveOf(spec.task).linearProbe !== undefined;
  if (!hasLoraPreset(spec) || (isSupported && spec.model.adapters?.source === undefined)) return [];
  const reason = isSupported
    ? 'which trains new adapters, with model.adapters.source'
    : `but ${spec.task} has no linear probe`;
  const message = `found lp-lora, ${reason}; expected lp-ft, which trains model.adapters after the head`;
  return [{ path: ['spec', 'train', 'schedule', 'preset'], message }];
}

/** These rules complete the job file. */
export const loraJobRules: readonly Rule<JobSpec, RuleContext & { readonly trunk: Graph }>[] = [
  {
    name: 'lora-adapters',
    when: 'the preset is `lp-lora`, and `video-adapters` does not apply',
    sets: `rank ${loraRank} in a transformer's patch embedding and attention, or in the last third of a CNN`,
    why: "A CNN's early activations take most of the memory.",
    apply(spec, { trunk }) {
      if (!hasLoraPreset(spec) || hasClips(spec)) return spec;
      const adapters = { rank: loraRank, layers: loraLayers(trunk), ...spec.model.adapters };
      return { ...spec, model: { ...spec.model, adapters } };
    },
  },
  {
    name: 'lora-skips',
    when: 'the preset is `lp-lora`',
    sets: '`onNonFinite: skipRare`',
    why: 'One bad batch must not end a long stage.',
    apply: (spec) => (hasLoraPreset(spec) ? { ...spec, train: { onNonFinite: 'skipRare', ...spec.train } } : spec),
  },
];

export const loraRules = {
  stage: {
    name: 'lora-stage',
    when: 'the preset is `lp-lora`, and `video-lora-stage` does not apply',
    sets: `${defaultEpochs} epochs at ${peakLearningRate} with fresh augmentation, rolled back unless they beat the head`,
    why: 'Unfreezing must never make the model worse.',
  },
  clipping: {
    name: 'lora-clipping',
    when: '`lora-stage` applies',
    sets: 'gradient clipping at norm 1 in the LoRA stage',
    why: "An outlier batch would distort Adam's moments.",
  },
  headRate: {
    name: 'lora-head-rate',
    when: '`lora-stage` applies',
    sets: "the head stage's learning rate for the head in the LoRA stage, if it is lower",
    why: 'That rate suits its features.',
  },
} satisfies Record<string, RuleText>;
