// The stages that the presets are made of. Each function returns a finished stage, scaled to the dataset.

import { allAdapters } from '@thaw/graph/stages/select.ts';
import { includesWarmup } from '@thaw/schedule/learning-rate.ts';
import { labelRulesOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { baseShards } from '../schema/data.ts';
import { defaultEpochs, defaultPreset } from '../schema/train.ts';
import { hasClips } from './input-rules.ts';
import { atScale } from './large-dataset.ts';
import { probeLearningRate, trainsHeadFirst } from './linear-probe.ts';
import type { RuleText } from './rule.ts';
import type { NamedValues, RuleValues, ScheduleFacts, StageDraft, StageValues } from './stage-draft.ts';
import {
  halfEpochWarmup,
  hasNewHead,
  headLayers,
  inEpochs,
  newStage,
  stopOn,
  withHead,
  withValues,
} from './stage-draft.ts';

/** Default maximum epochs of a stage that stops early. */
export const stageEpochs = 20;

/** A head on this many clips trains until it has seen `clips`. */
const longHead = { clipsMin: 40_000, clips: 400_000, epochsMin: 4, rateFactor: 3 };

/** A stage with the preset's own values, and those of other rules. */
export function presetStage(facts: ScheduleFacts, values: NamedValues, ...others: readonly RuleValues[]): StageDraft {
  return atScale(withValues(newStage(facts, presetRules.preset, values), facts, ...others), facts);
}

/** Trains the new head alone until it stops improving. `epochsMax` applies unless `head-patience` does. */
export function headStage(facts: ScheduleFacts, epochsMax = stageEpochs): StageDraft {
  const { spec, epochs, isRateSet, stepsPerEpoch, probeWidth } = facts;
  const head = { name: 'head', select: [headLayers] };
  if (!trainsHeadFirst(spec) || objectiveOf(spec.task).plateau)
    return presetStage(facts, { ...head, ...untilPlateau(facts, epochsMax) });
  const probeRate: RuleValues = !!probeWidth &&
    !isRateSet && [presetRules.probeRate, { learningRate: probeLearningRate(probeWidth, stepsPerEpoch) }];
  if (hasClips(spec) && facts.trainSamples >= longHead.clipsMin && epochs === undefined) {
    const length = inEpochs(Math.max(longHead.epochsMin, Math.round(longHead.clips / facts.trainSamples)));
    const rate = probeWidth ? probeLearningRate(probeWidth, stepsPerEpoch) : facts.learningRate;
    const peak = !isRateSet && { learningRate: Number((longHead.rateFactor * rate).toPrecision(2)) };
    return presetStage(facts, head, probeRate, [presetRules.longHead, { length, curve: 'cosine', ...peak }]);
  }
  const epochsFor = (steps: number): number => Math.min(10, Math.ceil(steps / stepsPerEpoch));
  const advanceOn = stopOn({
    metric: 'loss',
    patience: Math.max(3, epochsFor(60)),
    minDelta: 0.001,
    ...(probeWidth && { minEpochs: epochsFor(100) }),
  });
  return presetStage(
    facts,
    head,
    [presetRules.headPatience, { length: inEpochs(epochs ?? defaultEpochs), advanceOn }],
    probeRate,
  );
}

/** Trains the pretrained `layers` and the new head. The learning rate in `values` is lowered to one that suits them. */
export function unfrozenStage(
  facts: ScheduleFacts,
  layers: string,
  values: NamedValues,
  ...others: readonly RuleValues[]
): StageDraft {
  const { spec, isTransformer, stepsPerEpoch } = facts;
  const { learningRate: given = facts.learningRate, layerDecay = 1, curve = 'constant' } = values;
  const learningRate = hasNewHead(facts) ? given : 0.3 * given;
  const isUniform = layers === 'backbone/**' && layerDecay === 1;
  const lastBlocksRate = isTransformer ? 1e-4 : 1e-3;
  const gentle = {
    learningRate: Math.min(learningRate, isUniform ? fineTuningRate(isTransformer) : lastBlocksRate),
    ...(!includesWarmup(curve) && { warmupSteps: halfEpochWarmup(stepsPerEpoch) }),
  };
  const isGentle = (hasNewHead(facts) || isUniform) && !spec.model.weights?.none;
  return presetStage(
    facts,
    { ...values, select: withHead(layers, facts), learningRate },
    ...others,
    isGentle && [presetRules.gentleUnfreezing, gentle],
  );
}

/** Adam learning rates for fine-tuning all pretrained layers (Devlin et al., 2019, for transformers). */
export function fineTuningRate(isTransformer: boolean | undefined): number {
  return isTransformer ? 5e-5 : 1e-4;
}

export function lastTwoBlocksStage(facts: ScheduleFacts, values: StageValues): StageDraft {
  return unfrozenStage(facts, 'last(2)', { name: 'last-two-blocks', ...values });
}

/** Trains all layers, or the job's adapters in place of the backbone. */
export function wholeModelStage(facts: ScheduleFacts, values: StageValues): StageDraft {
  if (facts.spec.model.adapters) return adapterStage(facts, values);
  return unfrozenStage(facts, 'backbone/**', { name: 'all', ...values });
}

/** Adapters always train at the optimizer's full learning rate. */
export function adapterStage(facts: ScheduleFacts, values: StageValues): StageDraft {
  const { learningRate } = facts;
  return presetStage(facts, { ...values, name: allAdapters, select: withHead(allAdapters, facts), learningRate });
}

/** Early stopping. A language model stops when an epoch improves its perplexity by less than about 1%. */
export function untilPlateau(facts: ScheduleFacts, epochsMax = stageEpochs): StageValues {
  const { plateau = { metric: 'loss', patience: 3 } } = objectiveOf(facts.spec.task);
  const advanceOn = stopOn(hasNewHead(facts) ? plateau : { metric: 'loss', patience: 1, minDelta: 0.01 });
  return { length: lengthOf(facts, epochsMax), advanceOn };
}

/** The job file's epochs, or else the preset's. */
export function lengthOf(facts: ScheduleFacts, epochs: number) {
  return inEpochs(facts.epochs ?? (hasNewHead(facts) ? epochs : Math.min(epochs, languageModelEpochs(facts))));
}

/**
 * A language model's epochs are slow, and it overfits quickly. But packing can turn hundreds of conversations into a few
 * sequences, and learning the response format takes about 100 steps.
 */
function languageModelEpochs({ spec, trainSamples, microBatch }: ScheduleFacts): number {
  if (labelRulesOf(spec.task).textLayout !== 'conversation') return 3;
  return Math.min(Math.max(Math.ceil((100 * baseShards(spec.data) * microBatch) / trainSamples), 3), 10);
}

export const presetRules = {
  preset: {
    name: 'preset',
    when: 'the job lists no stages',
    sets: `the stages of its preset, by default \`${defaultPreset}\``,
    why: 'A head on cached features is the fastest good model.',
  },
  headPatience: {
    name: 'head-patience',
    when: '`head-first` applies, or the preset is `lp-lora`',
    sets: 'a head stage that ends after 60 steps, and 3 to 10 epochs, without a lower loss',
    why: 'Short epochs show no trend.',
  },
  longHead: {
    name: 'long-head',
    when: 'a head stage has 40,000 training clips or more',
    sets: '4 to 10 epochs with cosine decay from three times the default rate, instead of early stopping',
    why: 'A decaying rate converges in fewer epochs, during which all GPUs but one are idle.',
  },
  probeRate: {
    name: 'probe-rate',
    when: 'the head is a linear probe',
    sets: 'a learning rate of 1.6 / (features × √steps per epoch)',
    why: 'The epochs then pass from strong to weak regularization.',
  },
  gentleUnfreezing: {
    name: 'gentle-unfreezing',
    when: "a preset's stage trains pretrained layers",
    sets: 'a lower learning rate, and half an epoch of warmup',
    why: "A head's rate destroys pretrained features.",
    yieldsTo: ['train.optimizer'],
  },
} satisfies Record<string, RuleText>;
