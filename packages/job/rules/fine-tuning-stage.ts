// One short stage with cosine decay fine-tunes the backbone (ADR 33). For a classifier with thousands of training samples,
// it follows the probe in the presets `last-blocks` and `lp-ft`. For NER, it is the only stage of the preset `full`.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { JobSpec } from '../schema/job.ts';
import { atScale } from './large-dataset.ts';
import { unfrozenStage } from './preset-stages.ts';
import type { RuleText } from './rule.ts';
import type { NamedValues, ScheduleFacts, StageDraft } from './stage-draft.ts';
import { cosinePatience, halfEpochWarmup, inEpochs, newStage, stopOn } from './stage-draft.ts';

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
      ? preset === 'full' && !spec.model.adapters
      : preset === 'last-blocks' || preset === 'lp-ft';
  return isChosen && benefitsFromUnfreezing(spec.task, trainSamples);
}

/** The default batch size is lowered until an epoch has this many steps, because the stage has only a few epochs. */
export const fineTuningBatch = { epochSteps: 100, microBatchMin: 4 };

/** The stage of a classifier. `layers` has its name and the layers that it trains. */
export function fineTuningStage(facts: ScheduleFacts, layers: NamedValues): StageDraft {
  const { train, model, output } = facts.spec;
  const epochs = epochsFor(300, 5, facts);
  // Fine-tuning makes a model overconfident, so the loss would reject epochs that predict better.
  const metric = output.metric ?? (train.classWeights ? 'balancedAccuracy' : 'accuracy');
  const stage = newStage(facts, fineTuningRules.classifier, {
    ...layers,
    length: inEpochs(epochs),
    advanceOn: stopOn({ metric, patience: cosinePatience(epochs), baseline: 'previousStage' }),
    learningRate: facts.isRateSet || model.weights?.none ? facts.learningRate / 10 : peakLearningRate(facts),
    warmupSteps: halfEpochWarmup(facts.stepsPerEpoch),
    curve: 'cosine',
    onEnter: 'restoreBest',
  });
  return atScale(stage, facts);
}

export function nerStage(facts: ScheduleFacts): StageDraft {
  const epochs = epochsFor(200, 10, facts);
  const advanceOn = stopOn({ metric: facts.spec.output.metric ?? 'entityF1', patience: cosinePatience(epochs) });
  const values = { length: inEpochs(epochs), advanceOn, curve: 'cosine' } as const;
  return unfrozenStage(facts, 'backbone/**', { name: 'all' }, [fineTuningRules.ner, values]);
}

function epochsFor(steps: number, epochsMax: number, { epochs, stepsPerEpoch }: ScheduleFacts): number {
  return epochs ?? Math.min(epochsMax, Math.max(3, Math.round(steps / stepsPerEpoch)));
}

/** A transformer's rate is inversely proportional to its width: 2e-4 for MiniLM, and 1e-4 for BERT or ViT-B. */
function peakLearningRate({ isTransformer, probeWidth = 768 }: ScheduleFacts): number {
  return isTransformer ? Number(((1e-4 * 768) / Math.max(probeWidth, 384)).toPrecision(2)) : 1e-3;
}

export const fineTuningRules = {
  classifier: {
    name: 'fine-tuning-stage',
    when: 'image or text classification with `last-blocks` or `lp-ft` has 2,000 training samples or more',
    sets: 'one cosine stage of 3 to 5 epochs after the probe',
    why: 'That much data improves the backbone in a few epochs.',
  },
  ner: {
    name: 'ner-stage',
    when: 'NER with `full` has 100 training samples or more',
    sets: '3 to 10 epochs with cosine decay, selected by entity F1',
    why: 'A new head needs about 200 steps.',
  },
} satisfies Record<string, RuleText>;
