// The preset `lp-lora`: a linear probe on cached features, then LoRA with fresh augmentation in every epoch. It is the
// default schedule for larger video datasets (ADR 40).

import type { Problem } from '@thaw/common/schema/problem.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { fineTuningBatch } from './fine-tuning-stage.ts';
import { hasClips } from './input-rules.ts';
import type { StageRule } from './stage-draft.ts';
import { cosinePatience, defaultMicroBatch, eachStage, halfEpochWarmup, stopOn } from './stage-draft.ts';

export function hasLoraPreset({ train }: JobSpec): boolean {
  return train.schedule?.preset === 'lp-lora';
}

const defaultEpochs = 5;
const peakLearningRate = 1e-3;
const microBatchMin = 2;

export const loraStage: StageRule = {
  name: 'lora-stage',
  when: 'the preset is `lp-lora`',
  sets: `${defaultEpochs} epochs at ${peakLearningRate} with fresh augmentation, rolled back unless they beat the head`,
  why: 'Unfreezing must never make the model worse.',
  apply: eachStage((_, facts, index) => {
    const { spec, preset, trainSamples, samples } = facts;
    if (preset !== 'lp-lora') return null;
    if (index === 0) return { views: 'plain', skipsAdapters: true };
    const { task, train, data, output } = spec;
    const { microBatchMax = modalityOf(task).opensFiles ? microBatchMin : defaultMicroBatch } = facts;
    const shardSamples = trainSamples / baseShards(data);
    const fitted = Math.min(defaultMicroBatch, microBatchMax, Math.floor(shardSamples / fineTuningBatch.epochSteps));
    const microBatch = train.microBatch ?? Math.max(microBatchMin, fitted);
    const epochs = train.schedule?.epochs ?? defaultEpochs;
    const [mainMetric = 'loss'] = Object.keys(objectiveOf(task).metrics);
    const metric = output.metric ?? (train.classWeights ? 'balancedAccuracy' : mainMetric);
    return {
      length: { kind: 'epochs', epochs },
      microBatch,
      advanceOn: stopOn({ metric, patience: cosinePatience(epochs), baseline: 'previousStage' }),
      learningRate: train.optimizer ? facts.learningRate : peakLearningRate,
      warmupSteps: halfEpochWarmup(shardSamples / microBatch),
      onWorse: 'rollbackTies',
      ...(data.views === undefined && Boolean(samples?.augment.length) && { views: 'fresh' }),
    };
  }),
};

/** Below this number of training clips, the LoRA stage is limited by overfitting rather than by the model's capacity. */
export const manyClipsMin = 10_000;

export const fewClipsRate: StageRule = {
  name: 'few-clips-rate',
  since: 6,
  when: 'a video job with `lp-lora` has fewer than 10,000 training clips',
  sets: 'half the learning rates in the LoRA stage',
  why: 'Higher rates overfit so few clips.',
  apply: eachStage(({ learningRate }, { spec, preset, trainSamples }, index) => {
    const isOpen = preset === 'lp-lora' && index > 0 && hasClips(spec) && !spec.train.optimizer;
    return isOpen && trainSamples < manyClipsMin ? { learningRate: learningRate / 2 } : null;
  }),
};

export const loraClipping: StageRule = {
  name: 'lora-clipping',
  since: 6,
  when: 'the preset is `lp-lora`',
  sets: 'gradient clipping at norm 1 in the LoRA stage',
  why: "An outlier batch would distort Adam's moments.",
  apply: eachStage((_, { preset }, index) => (preset === 'lp-lora' && index > 0 ? { clipNorm: 1 } : null)),
};

export const loraHeadRate: StageRule = {
  name: 'lora-head-rate',
  when: 'the preset is `lp-lora`',
  sets: "the head stage's learning rate for the head in the LoRA stage, if it is lower",
  why: 'That rate suits its features.',
  apply(draft, { preset }) {
    const [probe, lora] = draft.stages;
    if (preset !== 'lp-lora' || !probe || !lora) return draft;
    const headRateFactor = Number(Math.min(1, probe.learningRate / lora.learningRate).toPrecision(2));
    return { stages: [probe, { ...lora, headRateFactor }] };
  },
};

export function loraPresetProblems(spec: JobSpec): Problem[] {
  const isSupported = objectiveOf(spec.task).linearProbe !== undefined;
  if (!hasLoraPreset(spec) || (isSupported && spec.model.adapters?.source === undefined)) return [];
  const reason = isSupported
    ? 'which trains new adapters, with model.adapters.source'
    : `but ${spec.task} has no linear probe`;
  const message = `found lp-lora, ${reason}; expected lp-ft, which trains model.adapters after the head`;
  return [{ path: ['spec', 'train', 'schedule', 'preset'], message }];
}
