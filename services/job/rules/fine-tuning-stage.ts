// One short stage with cosine decay fine-tunes the backbone (ADR 33). For a classifier with thousands of training samples,
// it follows the probe in the presets `last-blocks` and `lp-ft`. For NER, it is the only stage of the preset `full`.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { JobSpec } from '../schema/job.ts';
import type { StageInput } from './presets.ts';
import { isInVersion } from './rule.ts';
import type { ScheduleFacts, StageRule } from './stage-draft.ts';
import { cosinePatience, eachStage, halfEpochWarmup, resolveStage, stopOn } from './stage-draft.ts';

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
      ? preset === 'full' && !spec.model.adapters && isInVersion(nerStage, spec)
      : (preset === 'last-blocks' || preset === 'lp-ft') && isInVersion(fineTuningStage, spec);
  return isChosen && benefitsFromUnfreezing(spec.task, trainSamples);
}

/** The default batch size is lowered until an epoch has this many steps, because the stage has only a few epochs. */
export const fineTuningBatch = { epochSteps: 100, microBatchMin: 4 };

export const fineTuningStage: StageRule = {
  name: 'fine-tuning-stage',
  since: 3,
  when: 'image or text classification with `last-blocks` or `lp-ft` has 2,000 training samples or more',
  sets: 'one cosine stage of 3 to 5 epochs after the probe, with rollback',
  why: 'That much data improves the backbone in a few epochs.',
  apply(draft, facts) {
    const [head, second] = draft.stages;
    const { spec, preset, blocks, stepsPerEpoch } = facts;
    if (!head || !second || !preset || !facts.probeWidth || !hasFineTuningStage(spec, facts.trainSamples)) return draft;
    const { train, model, output } = spec;
    const epochs = epochsFor(300, 5, facts);
    // Fine-tuning makes a model overconfident, so the loss would reject epochs that predict better.
    const metric = output.metric ?? (train.classWeights ? 'balancedAccuracy' : 'accuracy');
    const layers =
      preset === 'lp-ft'
        ? { name: 'all', trainable: ['head/**', 'backbone/**'], layerDecay: 0.9 }
        : { name: 'last-blocks', trainable: ['head/**', `last(${Math.ceil(blocks / 3)})`] };
    const stage: StageInput = {
      ...layers,
      epochs,
      advanceOn: { metric, patience: cosinePatience(epochs), baseline: 'previousStage' },
      learningRate: train.optimizer || model.weights?.none ? facts.learningRate / 10 : peakLearningRate(facts),
      warmup: halfEpochWarmup(stepsPerEpoch),
      curve: 'cosine',
      onEnter: 'restoreBest',
      onWorse: 'rollback',
    };
    return { stages: [head, resolveStage(stage, facts)] };
  },
};

export const nerStage: StageRule = {
  name: 'ner-stage',
  since: 4,
  when: 'NER with `full` has 100 training samples or more',
  sets: '3 to 10 epochs with cosine decay, selected by entity F1',
  why: 'A new head needs about 200 steps.',
  apply: eachStage((_, facts) => {
    const { spec, preset, trainSamples } = facts;
    if (!preset || spec.task !== 'tokenClassification' || !hasFineTuningStage(spec, trainSamples)) return null;
    const epochs = epochsFor(200, 10, facts);
    const advanceOn = stopOn({ metric: spec.output.metric ?? 'entityF1', patience: cosinePatience(epochs) });
    return { length: { kind: 'epochs', epochs }, advanceOn, curve: 'cosine' };
  }),
};

function epochsFor(steps: number, epochsMax: number, { spec, stepsPerEpoch }: ScheduleFacts): number {
  return spec.train.schedule?.epochs ?? Math.min(epochsMax, Math.max(3, Math.round(steps / stepsPerEpoch)));
}

/** A transformer's rate is inversely proportional to its width: 2e-4 for MiniLM, and 1e-4 for BERT or ViT-B. */
function peakLearningRate({ isTransformer, probeWidth = 768 }: ScheduleFacts): number {
  return isTransformer ? Number(((1e-4 * 768) / Math.max(probeWidth, 384)).toPrecision(2)) : 1e-3;
}
