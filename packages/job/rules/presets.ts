// The schedule presets, one function each. preset-stages.ts has the stages that they share, and `lp-lora` is in
// lora-preset.ts and video-recipe.ts.

import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import { defaultEpochs, type Preset } from '../schema/train.ts';
import { fineTuningStage, hasFineTuningStage, nerStage } from './fine-tuning-stage.ts';
import { lpLora } from './lora-preset.ts';
import {
  adapterStage,
  headStage,
  lastTwoBlocksStage,
  lengthOf,
  presetStage,
  stageEpochs,
  unfrozenStage,
  untilPlateau,
  wholeModelStage,
} from './preset-stages.ts';
import { hasNewHead, headLayers, inEpochs, type ScheduleFacts, type StageDraft, stopOn } from './stage-draft.ts';

export const presets: Readonly<Record<Preset, (facts: ScheduleFacts) => StageDraft[]>> = {
  'linear-probe': linearProbe,
  'last-blocks': lastBlocks,
  'lp-ft': lpFt,
  'lp-lora': lpLora,
  ulmfit,
  fastai,
  full,
  auto,
};

/** Presets that unfreeze blocks gradually, and so gain nothing from adapters. */
export const blockPresets: readonly Preset[] = ['last-blocks', 'ulmfit', 'auto'];

function linearProbe(facts: ScheduleFacts): StageDraft[] {
  const { train, model } = facts.spec;
  const epochsMax = train.schedule ? stageEpochs : defaultEpochs;
  return model.adapters ? [adapterStage(facts, untilPlateau(facts, epochsMax))] : firstStages(facts, epochsMax);
}

/** The head stage equals that of a job without a schedule, so its cached weights are reused. */
function lastBlocks(facts: ScheduleFacts): StageDraft[] {
  const { spec, blocks } = facts;
  const head = hasNewHead(facts) ? [headStage(facts, defaultEpochs)] : [];
  if (blocks > 0 && isFineTuned(facts)) {
    const select = [headLayers, `last(${Math.ceil(blocks / 3)})`];
    return [...head, fineTuningStage(facts, { name: 'last-blocks', select })];
  }
  // Once the classes are learned, the loss keeps falling by amounts too small to change a prediction.
  const learnsClasses = labelRulesOf(spec.task).stored === 'class';
  const unfrozen = ['last-block', 'last-two-blocks'].slice(0, blocks).map((name, index) =>
    unfrozenStage(facts, `last(${index + 1})`, {
      name,
      ...afterHead(facts),
      ...(learnsClasses && { advanceOn: stopOn({ metric: 'loss', patience: 3, minDelta: 0.005 }) }),
    }),
  );
  return [...head, ...unfrozen];
}

/** Kumar et al., ICLR 2022: the head to convergence, then all layers at a tenth of the learning rate. */
function lpFt(facts: ScheduleFacts): StageDraft[] {
  const all = isFineTuned(facts)
    ? fineTuningStage(facts, { name: 'all', select: [headLayers, 'backbone/**'], layerDecay: 0.9 })
    : wholeModelStage(facts, afterHead(facts));
  return [...firstStages(facts), all];
}

/** Howard & Ruder, ACL 2018: gradual unfreezing, layer-wise decay by 2.6, slanted triangular learning rates. */
function ulmfit(facts: ScheduleFacts): StageDraft[] {
  const values = { length: lengthOf(facts, 1), curve: 'slantedTriangular', layerDecay: 1 / 2.6 } as const;
  const head = hasNewHead(facts) ? [presetStage(facts, { name: 'head', select: [headLayers], ...values })] : [];
  const unfrozen = Array.from({ length: facts.blocks }, (_, index) =>
    unfrozenStage(facts, `last(${index + 1})`, { name: `last-${index + 1}`, ...values }),
  );
  return [...head, ...unfrozen];
}

/**
 * fastai's fine_tune: one epoch for the head, then one cycle for all layers at half the learning rate, decaying to 1% at
 * the input. fastai's own cycles differ: the first rises for 99% of its length, the second starts at a fifth, and both
 * vary momentum.
 */
function fastai(facts: ScheduleFacts): StageDraft[] {
  const first = { length: inEpochs(1), curve: 'oneCycle' } as const;
  const all = wholeModelStage(facts, {
    length: lengthOf(facts, 5),
    curve: 'oneCycle',
    learningRate: facts.learningRate / 2,
    layerDecay: 0.01 ** (1 / Math.max(1, facts.blocks)),
  });
  if (hasNewHead(facts)) return [presetStage(facts, { name: 'frozen', select: [headLayers], ...first }), all];
  return facts.spec.model.adapters ? [all] : [lastTwoBlocksStage(facts, first), all];
}

function full(facts: ScheduleFacts): StageDraft[] {
  const isNer = hasFineTuningStage(facts.spec, facts.trainSamples);
  return [isNer ? nerStage(facts) : wholeModelStage(facts, untilPlateau(facts, 10))];
}

/**
 * Lee et al., ICLR 2023 (surgical fine-tuning, Auto-RGN): the head to convergence, then blocks by relative gradient. They
 * find that one to three blocks suffice; which ones depends on the data.
 */
function auto(facts: ScheduleFacts): StageDraft[] {
  const ranked = Array.from({ length: Math.min(3, facts.blocks) }, (_, index) =>
    unfrozenStage(facts, `ranked(${index + 1})`, { name: `ranked-${index + 1}`, ...afterHead(facts) }),
  );
  return [...firstStages(facts), ...ranked];
}

/** The head stage. A language model trains its last two blocks instead, unless it has adapters. */
function firstStages(facts: ScheduleFacts, epochsMax = stageEpochs): StageDraft[] {
  if (hasNewHead(facts)) return [headStage(facts, epochsMax)];
  return facts.spec.model.adapters ? [] : [lastTwoBlocksStage(facts, untilPlateau(facts, epochsMax))];
}

function afterHead(facts: ScheduleFacts) {
  return { ...untilPlateau(facts), onEnter: 'restoreBest', learningRate: facts.learningRate / 10 } as const;
}

function isFineTuned({ spec, trainSamples, probeWidth }: ScheduleFacts): boolean {
  return probeWidth !== undefined && hasFineTuningStage(spec, trainSamples);
}
