// The rules for the schedule: a preset is expanded, fitted to the model and the dataset, and scaled to the shards.

import { actualSize } from '@thaw/common/data/size-factor.ts';
import { allAdapters } from '@thaw/graph/stages/select.ts';
import { includesWarmup } from '@thaw/schedule/learning-rate.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { labelRulesOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { baseShards } from '../schema/data.ts';
import { defaultEpochs, defaultPreset } from '../schema/train.ts';
import { boundedHead } from './bounded-head.ts';
import { fewClipsRate } from './earlier-video-recipe.ts';
import { fineTuningStage, nerStage } from './fine-tuning-stage.ts';
import { headShards } from './head-shards.ts';
import { largeDatasetRules } from './large-dataset.ts';
import { probeLearningRate, trainsHeadFirst } from './linear-probe.ts';
import { loraClipping, loraHeadRate, loraStage } from './lora-preset.ts';
import { presetStages } from './presets.ts';
import { applyRules } from './rule.ts';
import type { ScheduleFacts, StageRule } from './stage-draft.ts';
import { eachStage, halfEpochWarmup, resolveStage, stopOn } from './stage-draft.ts';
import { subsetValidation } from './subset-validation.ts';
import { headStageFacts, videoLoraStage } from './video-recipe.ts';

/** Adam learning rates for fine-tuning all pretrained layers (Devlin et al., 2019, for transformers). */
export function fineTuningRate(isTransformer: boolean | undefined): number {
  return isTransformer ? 5e-5 : 1e-4;
}

const presetExpansion: StageRule = {
  name: 'preset',
  when: 'the job lists no stages',
  sets: `the stages of its preset, by default \`${defaultPreset}\``,
  why: 'A head on cached features is the fastest good model.',
  apply(draft, facts) {
    const { spec, preset, learningRate, blocks } = facts;
    if (!preset) return draft;
    const { task, train, model } = spec;
    const hasHead = !objectiveOf(task).predictions.isGenerative;
    const stages = presetStages(preset, {
      // A language model gets the preset's lower limit.
      epochs: !train.schedule && hasHead ? defaultEpochs : train.schedule?.epochs,
      learningRate,
      blocks,
      hasHead,
      hasAdapters: model.adapters !== undefined,
      learnsClasses: labelRulesOf(task).stored === 'class',
      plateau: objectiveOf(task).plateau,
      textEpochs: labelRulesOf(task).textLayout === 'conversation' ? chatEpochs(facts) : undefined,
    });
    return { stages: stages.map((stage) => resolveStage(stage, facts)) };
  },
};

const headPatience: StageRule = {
  name: 'head-patience',
  when: '`head-first` applies, or the preset is `lp-lora`',
  sets: 'a head stage that ends after 60 steps, and 3 to 10 epochs, without a lower loss',
  why: 'Short epochs show no trend.',
  apply: eachStage((_, { spec, stepsPerEpoch, probeWidth }, index) => {
    if (index > 0 || !trainsHeadFirst(spec) || objectiveOf(spec.task).plateau) return null;
    const epochsFor = (steps: number): number => Math.min(10, Math.ceil(steps / stepsPerEpoch));
    return {
      length: { kind: 'epochs', epochs: spec.train.schedule?.epochs ?? defaultEpochs },
      advanceOn: stopOn({
        metric: 'loss',
        patience: Math.max(3, epochsFor(60)),
        minDelta: 0.001,
        ...(probeWidth && { minEpochs: epochsFor(100) }),
      }),
    };
  }),
};

const probeRate: StageRule = {
  name: 'probe-rate',
  when: 'the head is a linear probe',
  sets: 'a learning rate of 1.6 / (features × √steps per epoch)',
  why: 'The epochs then pass from strong to weak regularization.',
  apply: eachStage((_, { spec, stepsPerEpoch, probeWidth }, index) => {
    if (index > 0 || !probeWidth || spec.train.optimizer || objectiveOf(spec.task).plateau) return null;
    return { learningRate: probeLearningRate(probeWidth, stepsPerEpoch) };
  }),
};

export const gentleUnfreezing: StageRule = {
  name: 'gentle-unfreezing',
  since: 2,
  when: "a preset's stage trains pretrained layers",
  sets: 'a lower learning rate, and half an epoch of warmup',
  why: "A head's rate destroys pretrained features.",
  yieldsTo: [{ field: 'train.optimizer' }],
  apply: eachStage(({ select, layerDecay, curve, learningRate }, { spec, preset, isTransformer, stepsPerEpoch }) => {
    const unfreezes = select.some((pattern) => !pattern.startsWith('head/') && pattern !== allAdapters);
    const isUniform = select.includes('backbone/**') && layerDecay === 1;
    // The presets have their own learning rate for a language model's last blocks.
    const hasOwnRate = !isUniform && objectiveOf(spec.task).predictions.isGenerative;
    if (!preset || !unfreezes || hasOwnRate || spec.model.weights?.none) return null;
    const lastBlocksMax = isTransformer ? 1e-4 : 1e-3;
    return {
      learningRate: Math.min(learningRate, isUniform ? fineTuningRate(isTransformer) : lastBlocksMax),
      ...(!includesWarmup(curve) && { warmupSteps: halfEpochWarmup(stepsPerEpoch) }),
    };
  }),
};

const generalRules: readonly StageRule[] = [
  presetExpansion,
  headPatience,
  probeRate,
  nerStage,
  gentleUnfreezing,
  fineTuningStage,
  loraStage,
  loraClipping,
  ...largeDatasetRules,
  headShards,
  loraHeadRate,
  fewClipsRate,
];
const videoStageRules: readonly StageRule[] = [videoLoraStage, boundedHead, subsetValidation];

export const stageRules = [...generalRules, ...videoStageRules];

/** The job file's stages or those of its preset, after all rules. */
export function stagesOf(facts: ScheduleFacts): readonly ResolvedStage[] {
  const written = (facts.spec.train.schedule?.stages ?? []).map((stage) => resolveStage(stage, facts));
  const general = applyRules(generalRules, { stages: written }, headStageFacts(facts));
  return applyRules(videoStageRules, general, facts).stages.map(atActualSize);
}

function atActualSize(stage: ResolvedStage): ResolvedStage {
  const { warmupSteps, sampleLimit: limit, subsetValidation: subset } = stage;
  return {
    ...stage,
    warmupSteps: actualSize(warmupSteps),
    ...(limit && { sampleLimit: { train: actualSize(limit.train), validation: actualSize(limit.validation) } }),
    ...(subset && { subsetValidation: { ...subset, samples: actualSize(subset.samples) } }),
  };
}

/** Packing can turn hundreds of conversations into a few sequences, and learning the response format takes about 100 steps. */
function chatEpochs({ spec, trainSamples, microBatch }: ScheduleFacts): number {
  return Math.min(Math.max(Math.ceil((100 * baseShards(spec.data) * microBatch) / trainSamples), 3), 10);
}
