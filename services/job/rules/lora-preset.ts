// The preset `lp-lora`: a linear probe on cached features, then LoRA with fresh augmentation in every epoch. Video jobs
// have their own LoRA stage in video-recipe.ts.

import type { Problem } from '@thaw/common/schema/problem.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { layersMatching } from '@thaw/graph/stages/select.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { fineTuningBatch } from './fine-tuning-stage.ts';
import type { ScheduleFacts, StageRule } from './stage-draft.ts';
import { cosinePatience, defaultMicroBatch, eachStage, halfEpochWarmup, stopOn } from './stage-draft.ts';

export function hasLoraPreset({ train }: JobSpec): boolean {
  return train.schedule?.preset === 'lp-lora';
}

const defaultEpochs = 5;
const peakLearningRate = 1e-3;
const microBatchMin = 2;
export const loraRank = 16;
export const attentionLayers = ['query', 'key', 'value', 'output'];

export const loraStage: StageRule = {
  name: 'lora-stage',
  when: 'the preset is `lp-lora`, and `video-lora-stage` does not apply',
  sets: `${defaultEpochs} epochs at ${peakLearningRate} with fresh augmentation, rolled back unless they beat the head`,
  why: 'Unfreezing must never make the model worse.',
  apply: eachStage((_, facts, index) => {
    const { spec, preset, trainSamples, samples } = facts;
    if (preset !== 'lp-lora') return null;
    if (index === 0) return { views: 'plain', skipsAdapters: true };
    const { train, data } = spec;
    const microBatch = loraMicroBatch(facts);
    const epochs = train.schedule?.epochs ?? defaultEpochs;
    return {
      length: { kind: 'epochs', epochs },
      microBatch,
      advanceOn: stopOn({ metric: loraMetric(spec), patience: cosinePatience(epochs), baseline: 'previousStage' }),
      learningRate: train.optimizer ? facts.learningRate : peakLearningRate,
      warmupSteps: halfEpochWarmup(trainSamples / baseShards(data) / microBatch),
      onWorse: 'rollbackTies',
      ...(data.views === undefined && Boolean(samples?.augment.length) && { views: 'fresh' }),
    };
  }),
};

export const loraClipping: StageRule = {
  name: 'lora-clipping',
  since: 6,
  when: '`lora-stage` applies',
  sets: 'gradient clipping at norm 1 in the LoRA stage',
  why: "An outlier batch would distort Adam's moments.",
  apply: eachStage((_, { preset }, index) => (preset === 'lp-lora' && index > 0 ? { clipNorm: 1 } : null)),
};

export const loraHeadRate: StageRule = {
  name: 'lora-head-rate',
  when: '`lora-stage` applies',
  sets: "the head stage's learning rate for the head in the LoRA stage, if it is lower",
  why: 'That rate suits its features.',
  apply(draft, { preset }) {
    const [probe, lora] = draft.stages;
    if (preset !== 'lp-lora' || !probe || !lora) return draft;
    const headRateFactor = Number(Math.min(1, probe.learningRate / lora.learningRate).toPrecision(2));
    return { stages: [probe, { ...lora, headRateFactor }] };
  },
};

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
