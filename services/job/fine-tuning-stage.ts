// One short stage with cosine decay fine-tunes the backbone (ADR 33). For a classifier with thousands of training samples,
// it follows the probe in the presets `last-blocks` and `lp-ft`. For NER, it is the only stage of the preset `full`.

import type { TaskName } from '@thaw/common/task-names.ts';
import { hasFourthDefaults, hasThirdDefaults } from './defaults-version.ts';
import type { StageInput } from './presets.ts';
import type { JobSpec } from './schema/job.ts';

export interface PresetFit {
  readonly trainSamples: number;
  readonly stepsPerEpoch: number;
  /** The largest default micro-batch of a stage whose backward pass covers the backbone. */
  readonly microBatchMax: number;
  /** Number of backbone blocks with trainable weights. */
  readonly blocks: number;
  /** The optimizer's learning rate. */
  readonly learningRate: number;
  /** Number of features, if the head is a linear probe. */
  readonly probeWidth: number | undefined;
  readonly isTransformer: boolean | undefined;
}

/** The number of training samples from which unfreezing is likely to improve on the probe, for the measured tasks. */
export const fineTuningSamplesMin: Partial<Record<TaskName, number>> = {
  imageClassification: 2000,
  textClassification: 2000,
  // Every word of a sentence has a label.
  tokenClassification: 100,
};

export function benefitsFromUnfreezing(task: TaskName, trainSamples: number): boolean {
  return trainSamples >= (fineTuningSamplesMin[task] ?? Infinity);
}

export function hasFineTuningStage(spec: JobSpec, trainSamples: number): boolean {
  const preset = spec.train.schedule?.preset;
  const isChosen =
    spec.task === 'tokenClassification'
      ? preset === 'full' && !spec.model.adapters && hasFourthDefaults(spec)
      : (preset === 'last-blocks' || preset === 'lp-ft') && hasThirdDefaults(spec);
  return isChosen && benefitsFromUnfreezing(spec.task, trainSamples);
}

/** The default batch size is lowered until an epoch has this many steps, because the stage has only a few epochs. */
export const fineTuningBatch = { epochSteps: 100, microBatchMin: 4 };

const wantedSteps = 300;
const [epochsMin, epochsMax] = [3, 5];

export function fineTuningStage({ train, model, output }: JobSpec, fit: PresetFit): StageInput {
  const fittedEpochs = Math.min(epochsMax, Math.max(epochsMin, Math.round(wantedSteps / fit.stepsPerEpoch)));
  const epochs = train.schedule?.epochs ?? fittedEpochs;
  // Fine-tuning makes a model overconfident, so the loss would reject epochs that predict better.
  const metric = output.metric ?? (train.classWeights ? 'balancedAccuracy' : 'accuracy');
  const layers =
    train.schedule?.preset === 'lp-ft'
      ? { name: 'all', trainable: ['head/**', 'backbone/**'], layerDecay: 0.9 }
      : { name: 'last-blocks', trainable: ['head/**', `last(${Math.ceil(fit.blocks / 3)})`] };
  return {
    ...layers,
    epochs,
    // The model usually gets worse at the peak learning rate, so the stage has over half its epochs to beat the probe.
    advanceOn: { metric, patience: Math.floor(epochs / 2) + 1, baseline: 'previousStage' },
    learningRate: train.optimizer || model.weights?.none ? fit.learningRate / 10 : peakLearningRate(fit),
    warmup: Math.min(100, Math.ceil(fit.stepsPerEpoch / 2)),
    curve: 'cosine',
    onEnter: 'restoreBest',
    onWorse: 'rollback',
  };
}

/** A new head needs about this many steps, so a small dataset gets more epochs. */
const [taggingSteps, taggingEpochsMax] = [200, 10];

/** Adapts the stage of the preset `full` to NER. */
export function taggingStage(stage: StageInput, { train, output }: JobSpec, fit: PresetFit): StageInput {
  const fittedEpochs = Math.min(taggingEpochsMax, Math.max(epochsMin, Math.round(taggingSteps / fit.stepsPerEpoch)));
  const epochs = train.schedule?.epochs ?? fittedEpochs;
  const advanceOn = { metric: output.metric ?? 'entityF1', patience: Math.floor(epochs / 2) + 1 };
  return { ...stage, epochs, advanceOn, curve: 'cosine' };
}

/** A transformer's rate is inversely proportional to its width: 2e-4 for MiniLM, and 1e-4 for BERT or ViT-B. */
function peakLearningRate({ isTransformer, probeWidth = 768 }: PresetFit): number {
  return isTransformer ? Number(((1e-4 * 768) / Math.max(probeWidth, 384)).toPrecision(2)) : 1e-3;
}
