// Expands schedule presets into stages. A preset is only shorthand, and `thaw plan` shows its expansion.

import { allAdapters } from '@thaw/graph/stages/select.ts';
import type { Objective } from '@thaw/tasks/objectives/objective.ts';
import type { z } from 'zod';
import type { stageSchema } from '../schema/stage.ts';
import { defaultEpochs } from '../schema/train.ts';

export type StageInput = z.input<typeof stageSchema> & { readonly trainable: string[] };
export type Preset = 'linear-probe' | 'last-blocks' | 'lp-ft' | 'lp-lora' | 'ulmfit' | 'fastai' | 'full' | 'auto';

export interface PresetOptions {
  /** Epochs of each stage. */
  readonly epochs: number | undefined;
  /** The optimizer's learning rate. */
  readonly learningRate: number;
  /** Number of backbone blocks with trainable weights. */
  readonly blocks: number;
  /** Whether the model gets a new head; false for a language model, which keeps its LM head. */
  readonly hasHead: boolean;
  /** Whether each sample has one class. */
  readonly learnsClasses?: boolean;
  /** Default maximum epochs per stage for a generative model. */
  readonly textEpochs?: number | undefined;
  /** Whether adapters are trained instead of the backbone. */
  readonly hasAdapters?: boolean;
  /** The early stopping rule, if it is not based on the loss. */
  readonly plateau?: Objective['plateau'];
}

const head = 'head/**';
const everything = [head, 'backbone/**'];
/** Names of the stages that unfreeze the last block and the last two blocks. */
const lastBlocks = ['last-block', 'last-two-blocks'] as const;
const lossPlateau = { metric: 'loss', patience: 3 } as const;
/**
 * Early stopping for stages with unfrozen blocks, whose epochs are slow. Once the classes are learned, the loss keeps
 * falling by amounts too small to change a prediction.
 */
const unfrozenPlateau = { ...lossPlateau, minDelta: 0.005 } as const;
/**
 * Number of unfreezing stages in the `auto` schedule. Lee et al. find that one to three blocks suffice; which ones
 * depends on the data.
 */
const rankedStagesMax = 3;

/** Presets that unfreeze blocks gradually, and so gain nothing from adapters. */
export const blockPresets: readonly Preset[] = ['last-blocks', 'ulmfit', 'auto'];

/** The default `trainable` patterns in a job with adapters. */
export function withAdaptersTrained(hasHead: boolean): string[] {
  return hasHead ? [head, allAdapters] : [allAdapters];
}

export function presetStages(preset: Preset, options: PresetOptions): StageInput[] {
  const { hasHead, hasAdapters } = options;
  const stages = hasAdapters ? stagesWithAdapters(preset, options) : stagesWithHead(preset, options);
  if (hasHead) return stages;
  // Without a head, the first stage would have nothing to train, so it is dropped.
  const unfreezing = preset === 'ulmfit' || preset === 'last-blocks' ? stages.slice(1) : stages;
  return unfreezing.map((stage) => withoutHead(stage, options));
}

/**
 * Stages of a job with adapters. Adapters replace the backbone in the preset and use the full learning rate. A
 * head-only preset trains them too.
 */
function stagesWithAdapters(preset: Preset, options: PresetOptions): StageInput[] {
  const trainable = withAdaptersTrained(options.hasHead);
  const stages = stagesWithHead(preset, options);
  if (stages.length === 1) return stages.map((stage) => ({ ...stage, name: allAdapters, trainable }));
  // A model without a new head has nothing to train before the adapters.
  return stages
    .filter((_, index) => options.hasHead || index > 0)
    .map((stage) =>
      stage.trainable === everything
        ? { ...stage, name: allAdapters, trainable, learningRate: options.learningRate }
        : stage,
    );
}

/** Default maximum epochs per stage for a language model, whose epochs are slow and which overfits quickly. */
const languageModelEpochsMax = 3;
/** Early stopping for language models: stop when an epoch improves perplexity by less than about 1%. */
const languageModelPlateau = { metric: 'loss', patience: 1, minDelta: 0.01 } as const;

/**
 * Adapts a stage to a language model, which needs no head stage: its last blocks train first, at a lower learning rate.
 */
function withoutHead(stage: StageInput, options: PresetOptions): StageInput {
  const { epochs, learningRate, textEpochs = languageModelEpochsMax } = options;
  const presetEpochs = stage.epochs ?? languageModelEpochsMax;
  const trainable = stage.trainable.filter((pattern) => pattern !== head);
  return {
    ...stage,
    ...(trainable.length > 0 ? { trainable } : { name: 'last-two-blocks', trainable: ['last(2)'] }),
    learningRate: (trainable.includes(allAdapters) ? 1 : 0.3) * (stage.learningRate ?? learningRate),
    epochs: epochs === undefined ? Math.min(presetEpochs, textEpochs) : presetEpochs,
    ...(stage.advanceOn && { advanceOn: languageModelPlateau }),
  };
}

function stagesWithHead(preset: Preset, options: PresetOptions): StageInput[] {
  const { epochs, learningRate, blocks, learnsClasses, plateau = lossPlateau } = options;
  const probe: StageInput = { name: 'head', trainable: [head], epochs: epochs ?? 20, advanceOn: plateau };
  const unfreezing: StageInput = { ...probe, onEnter: 'restoreBest', learningRate: learningRate / 10 };
  switch (preset) {
    case 'linear-probe':
      return [probe];
    // The first stage equals that of a job without a schedule, so its cached weights are reused.
    case 'last-blocks':
      return [
        { ...probe, epochs: epochs ?? defaultEpochs },
        ...lastBlocks.slice(0, blocks).map(
          (name, index): StageInput => ({
            ...unfreezing,
            name,
            trainable: [head, `last(${index + 1})`],
            advanceOn: learnsClasses ? unfrozenPlateau : plateau,
            onWorse: 'rollback',
          }),
        ),
      ];
    // Kumar et al., ICLR 2022: train the head to convergence, then all layers at a tenth of the learning rate.
    case 'lp-ft':
      return [probe, { ...unfreezing, name: 'all', trainable: everything }];
    // lora-preset.ts fits the second stage to the dataset.
    case 'lp-lora':
      return [
        probe,
        {
          name: 'lora',
          trainable: [head, allAdapters],
          curve: 'cosine',
          optimizerState: 'reset',
          onEnter: 'restoreBest',
        },
      ];
    // Howard & Ruder, ACL 2018: gradual unfreezing, layer-wise decay by 2.6, slanted triangular learning rates.
    case 'ulmfit':
      return Array.from({ length: blocks + 1 }, (_, unfrozen) => ({
        name: unfrozen === 0 ? 'head' : `last-${unfrozen}`,
        trainable: unfrozen === 0 ? [head] : [head, `last(${unfrozen})`],
        epochs: epochs ?? 1,
        curve: 'slantedTriangular',
        layerDecay: 1 / 2.6,
      }));
    // fastai's fine_tune: one epoch for the head, then one cycle for all layers at half the learning rate, decaying to
    // 1% at the input. fastai's own cycles differ: the first rises for 99% of its length, the second starts at a fifth,
    // and both vary momentum.
    case 'fastai':
      return [
        { name: 'frozen', trainable: [head], epochs: 1, curve: 'oneCycle' },
        {
          name: 'all',
          trainable: everything,
          epochs: epochs ?? 5,
          curve: 'oneCycle',
          learningRate: learningRate / 2,
          layerDecay: 0.01 ** (1 / Math.max(1, blocks)),
        },
      ];
    // Lee et al., ICLR 2023 (surgical fine-tuning, Auto-RGN): the head to convergence, then blocks by relative
    // gradient.
    case 'auto':
      return [
        probe,
        ...Array.from(
          { length: Math.min(rankedStagesMax, blocks) },
          (_, index): StageInput => ({
            ...unfreezing,
            name: `ranked-${index + 1}`,
            trainable: [head, `ranked(${index + 1})`],
          }),
        ),
      ];
    case 'full':
      return [{ name: 'all', trainable: everything, epochs: epochs ?? 10, advanceOn: plateau }];
  }
}
