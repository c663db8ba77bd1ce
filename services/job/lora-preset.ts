// The preset `lp-lora`: a linear probe on cached features, then LoRA with fresh augmentation in every epoch. It is the
// default schedule for larger video datasets (ADR 40).

import type { Problem } from '@thaw/common/schema/problem.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { fineTuningBatch, type PresetFit } from './fine-tuning-stage.ts';
import type { StageInput } from './presets.ts';
import { baseShards } from './schema/data.ts';
import type { JobSpec } from './schema/job.ts';

export function hasLoraPreset({ train }: JobSpec): boolean {
  return train.schedule?.preset === 'lp-lora';
}

const defaultEpochs = 5;
const peakLearningRate = 1e-3;
const microBatchMin = 2;

export function loraStage(stage: StageInput, { task, train, data, output }: JobSpec, fit: PresetFit): StageInput {
  const shardSamples = fit.trainSamples / baseShards(data);
  const fitted = Math.min(fit.microBatchMax, Math.floor(shardSamples / fineTuningBatch.epochSteps));
  const microBatch = train.microBatch ?? Math.max(microBatchMin, fitted);
  const epochs = train.schedule?.epochs ?? defaultEpochs;
  const [mainMetric = 'loss'] = Object.keys(objectiveOf(task).metrics);
  const metric = output.metric ?? (train.classWeights ? 'balancedAccuracy' : mainMetric);
  return {
    ...stage,
    epochs,
    microBatch,
    // The model often gets worse at the peak learning rate, so the stage has over half its epochs to beat the probe.
    advanceOn: { metric, patience: Math.floor(epochs / 2) + 1, baseline: 'previousStage' },
    learningRate: train.optimizer ? fit.learningRate : peakLearningRate,
    warmup: Math.min(100, Math.ceil(shardSamples / microBatch / 2)),
  };
}

/** Adds the settings of the preset's two stages that a job file cannot express. */
export function completeLoraStages(
  stages: readonly ResolvedStage[],
  { hasFreshViews }: { readonly hasFreshViews: boolean },
): ResolvedStage[] {
  const [probe, lora] = stages as [ResolvedStage, ResolvedStage];
  // The head continues at the learning rate that suits its features.
  const headRateFactor = Number(Math.min(1, probe.learningRate / lora.learningRate).toPrecision(2));
  return [
    { ...probe, views: 'plain', skipsAdapters: true },
    { ...lora, ...(hasFreshViews && { views: 'fresh' }), headRateFactor, onWorse: 'rollbackTies' },
  ];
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
