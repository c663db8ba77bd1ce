// Fits a preset's stages to the model and to the size of the dataset.

import { allAdapters } from '@thaw/graph/stages/select.ts';
import { includesWarmup } from '@thaw/schedule/learning-rate.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { hasFirstDefaults } from './defaults-version.ts';
import { fineTuningStage, hasFineTuningStage, type PresetFit, taggingStage } from './fine-tuning-stage.ts';
import { probeLearningRate, trainsHeadFirst } from './linear-probe.ts';
import { hasLoraPreset, loraStage } from './lora-preset.ts';
import type { StageInput } from './presets.ts';
import type { JobSpec } from './schema/job.ts';
import { defaultEpochs } from './schema/train.ts';

/** Small datasets get a smaller default batch size, so that an epoch has this many steps. */
export const epochStepsMin = 10;

/** Adam learning rates for fine-tuning all pretrained layers (Devlin et al., 2019, for transformers). */
export function fineTuningRate(isTransformer: boolean | undefined): number {
  return isTransformer ? 5e-5 : 1e-4;
}

export function fitPreset(stages: readonly StageInput[], spec: JobSpec, fit: PresetFit): readonly StageInput[] {
  const [head, second] = stages;
  if (head && second && hasLoraPreset(spec)) return [headStage(head, spec, fit), loraStage(second, spec, fit)];
  if (hasFirstDefaults(spec)) return stages;
  const isFineTuned = hasFineTuningStage(spec, fit.trainSamples);
  if (head && second && fit.probeWidth && isFineTuned) return [headStage(head, spec, fit), fineTuningStage(spec, fit)];
  const isTagging = isFineTuned && spec.task === 'tokenClassification';
  const fitted = isTagging ? stages.map((stage) => taggingStage(stage, spec, fit)) : stages;
  const isRateOpen = !spec.train.optimizer && !spec.model.weights?.none;
  return fitted.map((stage, index) => {
    if (index === 0 && trainsHeadFirst(spec)) return headStage(stage, spec, fit);
    const unfreezes = stage.trainable.some((pattern) => !pattern.startsWith('head/') && pattern !== allAdapters);
    return unfreezes && isRateOpen ? unfreezingStage(stage, spec, fit) : stage;
  });
}

/** Early stopping counts epochs, so short epochs need more of them before a trend shows. */
function headStage(stage: StageInput, { train, task }: JobSpec, { stepsPerEpoch, probeWidth }: PresetFit): StageInput {
  if (objectiveOf(task).plateau) return stage;
  const epochsFor = (steps: number): number => Math.min(10, Math.ceil(steps / stepsPerEpoch));
  return {
    ...stage,
    epochs: train.schedule?.epochs ?? defaultEpochs,
    advanceOn: {
      metric: 'loss',
      patience: Math.max(3, epochsFor(60)),
      minDelta: 0.001,
      ...(probeWidth && { minEpochs: epochsFor(100) }),
    },
    ...(probeWidth && !train.optimizer && { learningRate: probeLearningRate(probeWidth, stepsPerEpoch) }),
  };
}

function unfreezingStage(stage: StageInput, { task }: JobSpec, fit: PresetFit): StageInput {
  const { trainable, layerDecay, curve = 'constant', learningRate = fit.learningRate } = stage;
  const isUniform = trainable.includes('backbone/**') && layerDecay === undefined;
  // The presets have their own learning rate for a language model's last blocks.
  if (!isUniform && objectiveOf(task).predictions.isGenerative) return stage;
  const lastBlocksMax = fit.isTransformer ? 1e-4 : 1e-3;
  return {
    ...stage,
    learningRate: Math.min(learningRate, isUniform ? fineTuningRate(fit.isTransformer) : lastBlocksMax),
    ...(!includesWarmup(curve) && { warmup: Math.min(100, Math.ceil(fit.stepsPerEpoch / 2)) }),
  };
}
