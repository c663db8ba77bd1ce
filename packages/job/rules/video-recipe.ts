// The recipe of a video job (ADRs 39 and 40). withVideoRecipe() completes the job file, and videoStages() builds the stages
// of `lp-lora`. A job with no settings always trains a linear probe on whole frames, and adds more with its training clips:
//
//        32   a search for the backbone's depth and the pooling
//       600   a higher penalty in that search
//     1,000   a LoRA stage of 10 epochs, which fall to 5 between 2,000 and 4,000 clips
//     2,000   V-JEPA 2's attentive pooling (linear-probe.ts)
//    10,000   a search that prefers deep cuts
//    20,000   224 pixels for V-JEPA 2 (input-rules.ts), and more shards, which double again at 80,000 and 320,000
//             (batch-rules.ts, video-shards.ts)
//    40,000   a head stage of fixed length (preset-stages.ts)
//    48,000   validation within the LoRA epochs (subset-validation.ts)

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { adapterKernels, withAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { shallowerCuts } from '@thaw/graph/head-search/candidates.ts';
import { poolingsFor } from '@thaw/graph/head-search/clip-pooling.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import type { ClipAugmentation } from '@thaw/tasks/modalities/clips/augment-clip.ts';
import type { ResolvedSamples } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { JobFacts } from '../job-facts.ts';
import { trainSizeOf } from '../job-facts.ts';
import type { JobSpec } from '../schema/job.ts';
import { presetOf } from '../schema/train.ts';
import { boundedHead, headLimit, withHeadSamples } from './bounded-head.ts';
import { hasClips } from './input-rules.ts';
import { epochSteps } from './large-dataset.ts';
import { allowsLinearProbe, probeLearningRate } from './linear-probe.ts';
import {
  attentionLayers,
  beforeLora,
  freshViews,
  hasLoraPreset,
  loraBase,
  loraLayers,
  loraMetric,
  loraMicroBatch,
  loraRank,
} from './lora-preset.ts';
import { headStage } from './preset-stages.ts';
import { applyChange, type RuleContext, type RuleText } from './rule.ts';
import type { ScheduleFacts, StageDraft } from './stage-draft.ts';
import { defaultLearningRate, inEpochs, newStage, usesSgd, withoutRollback, withValues } from './stage-draft.ts';
import { needsAccumulation, undividedShards } from './video-shards.ts';

/** The job file, and the choices that it has no fields for. */
export type Recipe = JobSpec & Pick<JobFacts, 'search'> & Pick<ResolvedSamples, 'augment'>;

interface RecipeFacts extends RuleContext, JobFacts {
  /** The backbone, up to the cut. */
  readonly trunk: Graph;
}

/** The numbers of training clips from which rules apply. */
const clipsMin = { search: 32, searchPenalty: 600, lora: 1000, safeDepth: 10_000 };
const adaptedLayers = [...attentionLayers, 'mlp1', 'mlp2'];
/** A small dataset gets more epochs, until the stage has seen this many clips. */
const length = { clips: 20_000, epochsMin: 5, epochsMax: 10 };
const peakLearningRate = 1e-3;
/** The head's learning rate in the LoRA stage, as a multiple of the rate that suits frozen features. */
const headRateMultiple = 5;
const warmupStepsMax = 300;

/** There is no flip, because it would swap classes such as "swipe left" and "swipe right". */
export const defaultAugmentation: readonly ClipAugmentation[] = [
  { kind: 'moment' },
  { kind: 'crop', area: [0.85, 1], aspect: [0.85, 1.18] },
];

export function withVideoRecipe(given: Recipe, facts: RecipeFacts): Recipe {
  if (!hasClips(given)) return given;
  const [{ task, model, data, train }, { trunk, samples }, clips] = [given, facts, trainSizeOf(facts.labels)];
  let recipe = given;
  const set = (rule: RuleText, values: Partial<Recipe>): void => {
    recipe = applyChange(rule, recipe, { ...recipe, ...values }, facts);
  };

  const hasSchedule = train.schedule?.preset || train.schedule?.stages;
  const isPretrained = !model.weights?.none && model.adapters?.source === undefined;
  if (!hasSchedule && isPretrained && clips >= clipsMin.lora && canTrainLora(trunk))
    set(videoRules.lora, { train: { ...train, schedule: { ...train.schedule, preset: 'lp-lora' } } });
  const hasLora = hasLoraPreset(recipe);

  if (hasLora && !data.augment) set(videoRules.crops, { augment: defaultAugmentation });
  if (!modalityOf(task).isCropped?.(samples.settings)) {
    const augment = recipe.augment.map((one) => (one.kind === 'crop' ? { ...one, isRelative: true } : one));
    set(videoRules.relativeCrops, { augment });
  }
  if (task === 'videoClassification' && allowsLinearProbe(recipe))
    set(videoRules.smoothing, { train: { loss: { crossEntropy: { labelSmoothing: 0.1 } }, ...recipe.train } });

  const search = clips >= clipsMin.search && headSearch(recipe, facts);
  if (search) set(videoRules.search, { search });
  if (recipe.search && clips >= clipsMin.searchPenalty)
    set(videoRules.searchPenalty, { search: { ...recipe.search, penalty: 1 } });
  if (recipe.search && hasLora && clips >= clipsMin.safeDepth)
    set(videoRules.safeDepth, { search: { ...recipe.search, depthLeadMin: 0.1 } });

  if (hasLora) {
    const adapters = { rank: loraRank, layers: loraLayers(trunk, adaptedLayers), ...model.adapters };
    set(videoRules.adapters, { model: { ...model, adapters } });
  }
  return recipe;
}

export function videoStages(facts: ScheduleFacts): StageDraft[] {
  const head = withValues(headStage(headFacts(facts)), facts, [videoLoraStage, beforeLora]);
  const [lora, sampleLimit] = [loraStage(facts), headLimit(facts)];
  if (!sampleLimit) return [head, lora];
  // As in `probe-rate`, longer epochs take smaller steps.
  const fullRate = head.stage.learningRate * Math.sqrt(sampleLimit.train / facts.trainSamples);
  const fullHead = newStage(facts, boundedHead, {
    ...head.stage,
    name: 'full-head',
    ...(!usesSgd(facts) && { learningRate: Number(fullRate.toPrecision(2)) }),
    optimizerState: 'reset',
    onEnter: 'restoreBest',
    isFallback: true,
  });
  return [withValues(head, facts, [boundedHead, { sampleLimit }]), lora, withoutRollback(fullHead)];
}

/** The job file's epochs and learning rate are those of the LoRA stage, except for an SGD rate, which has no default. */
function headFacts(facts: ScheduleFacts): ScheduleFacts {
  return {
    ...withHeadSamples(facts),
    shards: undividedShards(facts),
    epochs: undefined,
    ...(!usesSgd(facts) && { learningRate: defaultLearningRate(facts), isRateSet: false }),
  };
}

function loraStage(facts: ScheduleFacts): StageDraft {
  const microBatch = loraMicroBatch(facts);
  const epochs = Math.min(length.epochsMax, Math.max(length.epochsMin, Math.ceil(length.clips / facts.trainSamples)));
  const draft = newStage(facts, videoLoraStage, {
    ...loraBase(facts),
    length: inEpochs(facts.epochs ?? epochs),
    microBatch,
    learningRate: facts.isRateSet ? facts.learningRate : peakLearningRate,
    warmupSteps: Math.min(warmupStepsMax, Math.ceil(epochSteps(microBatch, facts) / 2)),
    ...freshViews(facts),
    headRateFactor: headRateFactor(facts),
    clipNorm: 1,
    selectsBy: loraMetric(facts.spec),
    onWorse: 'rollbackTies',
    validatesStart: true,
    mayRestart: true,
  });
  // Running statistics need the moments of every shard.
  const accumulates = needsAccumulation(facts) && draft.stage.batchNorm !== 'train';
  return withValues(draft, facts, accumulates && [videoLoraStage, { accumulatesGradients: true }]);
}

/** The factor is that of the default rate, so the job file's rate moves the head's too. */
function headRateFactor(facts: ScheduleFacts): number {
  if (usesSgd(facts)) return 1;
  const { probeWidth, stepsPerEpoch } = withHeadSamples(facts);
  const headRate = probeWidth ? probeLearningRate(probeWidth, stepsPerEpoch) : defaultLearningRate(facts);
  return Number(Math.min(1, (headRateMultiple * headRate) / peakLearningRate).toPrecision(2));
}

/** The candidates of the head search, or undefined if the job leaves no choice. */
function headSearch(spec: JobSpec, { trunk, features, defaultCut, hasPretrainedHead }: RecipeFacts): Recipe['search'] {
  const { model, train } = spec;
  // The other presets cache features for the last blocks, which must be known before the pass.
  const suitsSchedule = hasLoraPreset(spec) || presetOf(train.schedule) === 'linear-probe';
  if (!allowsLinearProbe(spec) || !suitsSchedule || hasPretrainedHead) return undefined;
  const namesLayers = model.cut !== undefined || model.adapters?.layers;
  const cuts = [model.cut ?? defaultCut, ...(namesLayers ? [] : shallowerCuts(trunk))];
  const poolings = poolingsFor(features).filter((pooling) => pooling === (model.pooling ?? pooling));
  return cuts.length * poolings.length > 1 ? { cuts, poolings } : undefined;
}

/** False for a backbone that is narrower than the rank, or that has a layer without a gradient. */
function canTrainLora(trunk: Graph): boolean {
  try {
    const adapters = adaptersFor(trunk, { rank: loraRank, alpha: loraRank, layers: loraLayers(trunk) });
    partitionFor(withAdapters(trunk, adapters), adapters.flatMap(adapterKernels));
    return true;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code !== 'Internal') return false;
    throw thrown;
  }
}

/** The runs of a recurring job must stay comparable, and retention needs the whole backbone. */
const fixedArchitecture = ['repeat', 'retention'];

export const videoRules = {
  lora: {
    name: 'video-lora',
    when: 'a video job without a schedule has 1,000 training clips or more',
    sets: 'the preset `lp-lora`',
    why: 'Frozen features fall short in a new domain.',
    yieldsTo: fixedArchitecture,
  },
  crops: {
    name: 'video-crops',
    when: 'a video job has `lp-lora`',
    sets: "random crops in time, and of at least 85% of a frame's area, without flips",
    why: 'Smaller crops make the stage underfit, and a flip would swap classes such as left and right.',
    yieldsTo: ['data.views'],
  },
  relativeCrops: {
    name: 'relative-crops',
    when: 'a video job reads whole frames',
    sets: "a random crop's `aspect` relative to the frame's",
    why: 'Training and inference then distort alike.',
  },
  smoothing: {
    name: 'video-smoothing',
    when: 'video classification trains its default head first',
    sets: 'label smoothing of 0.1',
    why: 'The head otherwise overfits the scenes of its training set.',
  },
  search: {
    name: 'head-search',
    when: 'a video job with `linear-probe` or `lp-lora` has 32 training clips or more',
    sets: "a search for the backbone's depth and the pooling",
    why: 'In a new domain, earlier blocks and the frame order often matter.',
    yieldsTo: fixedArchitecture,
  },
  searchPenalty: {
    name: 'search-penalty',
    when: '`head-search` applies to 600 training clips or more',
    sets: 'an L2 penalty of 1 instead of 0.3 for its probes',
    why: 'The probes then rank the depths as trained heads do.',
  },
  safeDepth: {
    name: 'safe-depth',
    when: '`head-search` applies to `lp-lora` with 10,000 training clips or more',
    sets: "the deepest cut that is within 10 points of the best probe's score",
    why: 'A probe on 2,000 clips underrates blocks that far more clips can adapt.',
  },
  adapters: {
    name: 'video-adapters',
    when: 'a video job has `lp-lora`',
    sets: `rank ${loraRank} in a transformer's patch embedding, attention and MLPs, or in the last third of a CNN`,
    why: 'In a new domain, the first blocks must change too.',
  },
} satisfies Record<string, RuleText>;

export const videoLoraStage: RuleText = {
  name: 'video-lora-stage',
  when: 'a video job has `lp-lora`',
  sets: `after the head of \`linear-probe\`, ${length.epochsMin} to ${length.epochsMax} epochs at ${peakLearningRate} with cosine decay, fresh augmentation, clipping at norm 1, and up to ${headRateMultiple} times the head's rate. The stage restarts at a lower rate if its loss rises, and is rolled back unless it beats its initial model`,
  why: 'Most of the gain comes as the rate decays, and unfreezing must never make the model worse.',
};
