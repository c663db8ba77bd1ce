// The recipe of a video job: the head search, the adapters, the augmentation and the LoRA stage (ADRs 39 and 40). No rule
// here changes a value that another one has set. earlier-video-recipe.ts has the rules that these have replaced.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { adapterKernels, withAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { shallowerCuts } from '@thaw/graph/head-search/candidates.ts';
import { poolingsFor } from '@thaw/graph/head-search/clip-pooling.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { allAdapters } from '@thaw/graph/stages/select.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { ClipAugmentation } from '@thaw/tasks/modalities/clips/augment-clip.ts';
import type { ResolvedSamples } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { JobFacts } from '../job-facts.ts';
import { trainSizeOf } from '../job-facts.ts';
import type { JobSpec } from '../schema/job.ts';
import { presetOf } from '../schema/train.ts';
import { withHeadSamples } from './bounded-head.ts';
import { hasClips } from './input-rules.ts';
import { adapterRounds, epochSteps } from './large-dataset.ts';
import { allowsLinearProbe, probeLearningRate } from './linear-probe.ts';
import { attentionLayers, hasLoraPreset, loraLayers, loraMetric, loraMicroBatch, loraRank } from './lora-preset.ts';
import { overlappedRateFactor, overlapsSteps, undividedShards } from './overlapped-steps.ts';
import { isInVersion, type Rule, type RuleContext } from './rule.ts';
import { defaultLearningRate, resolveStage, type ScheduleFacts, type StageRule, usesSgd } from './stage-draft.ts';

/** The job file, and the choices that it has no fields for. */
export type Recipe = JobSpec & Pick<JobFacts, 'search'> & Pick<ResolvedSamples, 'augment'>;

interface RecipeFacts extends RuleContext, JobFacts {
  /** The backbone, up to the cut. */
  readonly trunk: Graph;
}

export type RecipeRule = Rule<Recipe, RecipeFacts>;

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

/** From this number of training clips on, a probe on the search's 2,000 says little about the whole dataset. */
export const manyClipsMin = 10_000;

/** The runs of a recurring job must stay comparable, and retention needs the whole backbone. */
const fixedArchitecture = [{ field: 'repeat' }, { field: 'retention' }];

/** The first rule, because the others depend on the preset. */
export const videoPreset: RecipeRule = {
  name: 'video-lora',
  since: 5,
  when: 'a video job without a schedule has 1,000 training clips or more',
  sets: 'the preset `lp-lora`',
  why: 'Frozen features fall short in a new domain.',
  yieldsTo: fixedArchitecture,
  apply(recipe, { labels, trunk }) {
    const { model, train } = recipe;
    const isOpen = hasClips(recipe) && !train.schedule?.preset && !train.schedule?.stages;
    const isPretrained = !model.weights?.none && model.adapters?.source === undefined;
    if (!isOpen || !isPretrained || trainSizeOf(labels) < 1000 || !canTrainLora(trunk)) return recipe;
    return { ...recipe, train: { ...train, schedule: { ...train.schedule, preset: 'lp-lora' } } };
  },
};

export const videoRules: readonly RecipeRule[] = [
  {
    name: 'video-crops',
    since: 7,
    when: 'a video job has `lp-lora`',
    sets: "random crops in time, and of at least 85% of a frame's area, without flips",
    why: 'Smaller crops make the stage underfit, and a flip would swap classes such as left and right.',
    yieldsTo: [{ field: 'data.views' }],
    apply: (recipe) =>
      hasVideoLora(recipe) && !recipe.data.augment ? { ...recipe, augment: defaultAugmentation } : recipe,
  },
  {
    name: 'relative-crops',
    since: 5,
    when: 'a video job reads whole frames',
    sets: "a random crop's `aspect` relative to the frame's",
    why: 'Training and inference then distort alike.',
    apply(recipe, { samples }) {
      if (!hasClips(recipe) || modalityOf(recipe.task).isCropped?.(samples.settings)) return recipe;
      return {
        ...recipe,
        augment: recipe.augment.map((one) => (one.kind === 'crop' ? { ...one, isRelative: true } : one)),
      };
    },
  },
  {
    name: 'video-smoothing',
    since: 6,
    when: 'video classification trains its default head first',
    sets: 'label smoothing of 0.1',
    why: 'The head otherwise overfits the scenes of its training set.',
    apply(recipe) {
      if (recipe.task !== 'videoClassification' || !allowsLinearProbe(recipe)) return recipe;
      return { ...recipe, train: { loss: { crossEntropy: { labelSmoothing: 0.1 } }, ...recipe.train } };
    },
  },
  {
    name: 'head-search',
    since: 5,
    when: 'a video job with `linear-probe` or `lp-lora` has 32 training clips or more',
    sets: "a search for the backbone's depth and the pooling",
    why: 'In a new domain, earlier blocks and the frame order often matter.',
    yieldsTo: fixedArchitecture,
    apply(recipe, { labels, trunk, features, defaultCut, hasPretrainedHead }) {
      const { model, train } = recipe;
      // The other presets cache features for the last blocks, which must be known before the pass.
      const suitsSchedule = hasLoraPreset(recipe) || presetOf(train.schedule) === 'linear-probe';
      const isOpen = hasClips(recipe) && allowsLinearProbe(recipe) && suitsSchedule && !hasPretrainedHead;
      if (!isOpen || trainSizeOf(labels) < 32) return recipe;
      const namesLayers = model.cut !== undefined || model.adapters?.layers;
      const cuts = [model.cut ?? defaultCut, ...(namesLayers ? [] : shallowerCuts(trunk))];
      const poolings = poolingsFor(features).filter((pooling) => pooling === (model.pooling ?? pooling));
      return cuts.length * poolings.length > 1 ? { ...recipe, search: { cuts, poolings } } : recipe;
    },
  },
  {
    name: 'search-penalty',
    since: 6,
    when: '`head-search` applies to 600 training clips or more',
    sets: 'an L2 penalty of 1 instead of 0.3 for its probes',
    why: 'The probes then rank the depths as trained heads do.',
    apply: (recipe, { labels }) =>
      recipe.search && trainSizeOf(labels) >= 600 ? { ...recipe, search: { ...recipe.search, penalty: 1 } } : recipe,
  },
  {
    name: 'safe-depth',
    since: 6,
    when: '`head-search` applies to `lp-lora` with 10,000 training clips or more',
    sets: "the deepest cut that is within 10 points of the best probe's score",
    why: 'A probe on 2,000 clips underrates blocks that far more clips can adapt.',
    apply(recipe, { labels }) {
      if (!recipe.search || !hasLoraPreset(recipe) || trainSizeOf(labels) < manyClipsMin) return recipe;
      return { ...recipe, search: { ...recipe.search, depthLeadMin: 0.1 } };
    },
  },
  {
    name: 'video-adapters',
    since: 7,
    when: 'a video job has `lp-lora`',
    sets: `rank ${loraRank} in a transformer's patch embedding, attention and MLPs, or in the last third of a CNN`,
    why: 'In a new domain, the first blocks must change too.',
    apply(recipe, { trunk }) {
      if (!hasVideoLora(recipe)) return recipe;
      const { model } = recipe;
      const adapters = { rank: loraRank, layers: loraLayers(trunk, adaptedLayers), ...model.adapters };
      return { ...recipe, model: { ...model, adapters } };
    },
  },
];

export const videoLoraStage: StageRule = {
  name: 'video-lora-stage',
  since: 7,
  when: 'a video job has `lp-lora`',
  sets: `after the head of \`linear-probe\`, ${length.epochsMin} to ${length.epochsMax} epochs at ${peakLearningRate} with cosine decay, fresh augmentation, clipping at norm 1, and up to ${headRateMultiple} times the head's rate. The stage restarts at a lower rate if its loss rises, and is rolled back unless it beats its initial model`,
  why: 'Most of the gain comes as the rate decays, and unfreezing must never make the model worse.',
  apply(draft, facts) {
    const [head] = draft.stages;
    if (!head || !hasVideoRecipe(facts.spec)) return draft;
    return { stages: [{ ...head, views: 'plain', skipsAdapters: true }, loraStageOf(facts)] };
  },
};

function loraStageOf(facts: ScheduleFacts): ResolvedStage {
  const { data, train } = facts.spec;
  const microBatch = loraMicroBatch(facts);
  const epochs = Math.ceil(length.clips / facts.trainSamples);
  const rateFactor = overlapsSteps(facts) ? overlappedRateFactor(facts.shards * microBatch) : 1;
  const stage = resolveStage(
    {
      name: 'lora',
      trainable: ['head/**', allAdapters],
      epochs: train.schedule?.epochs ?? Math.min(length.epochsMax, Math.max(length.epochsMin, epochs)),
      microBatch,
      learningRate: train.optimizer ? facts.learningRate : Number((rateFactor * peakLearningRate).toPrecision(2)),
      warmup: Math.min(warmupStepsMax, Math.ceil(epochSteps(microBatch, facts) / 2)),
      curve: 'cosine',
      optimizerState: 'reset',
      onEnter: 'restoreBest',
    },
    facts,
  );
  return {
    ...stage,
    ...(overlapsSteps(facts) ? { overlapsSteps: true } : adapterRounds(stage, facts)),
    ...(data.views === undefined && Boolean(facts.samples?.augment.length) && { views: 'fresh' }),
    headRateFactor: headRateFactor(facts),
    clipNorm: 1,
    selectsBy: loraMetric(facts.spec),
    onWorse: 'rollbackTies',
    validatesStart: true,
    mayRestart: true,
  };
}

/** The factor is that of the default rate, so the job file's rate moves the head's too. */
function headRateFactor(facts: ScheduleFacts): number {
  if (usesSgd(facts)) return 1;
  const { probeWidth, stepsPerEpoch } = withHeadSamples(facts);
  const headRate = probeWidth ? probeLearningRate(probeWidth, stepsPerEpoch) : defaultLearningRate(facts);
  return Number(Math.min(1, (headRateMultiple * headRate) / peakLearningRate).toPrecision(2));
}

/**
 * The facts from which the general stage rules build the head stage of `linear-probe`. The job file's epochs and learning
 * rate are those of the LoRA stage, except for an SGD rate, which has no default.
 */
export function headStageFacts(facts: ScheduleFacts): ScheduleFacts {
  if (!hasVideoRecipe(facts.spec)) return facts;
  const { adapters: _adapters, ...model } = facts.spec.model;
  const { optimizer, ...fields } = facts.spec.train;
  const preset = 'linear-probe';
  const train = { ...fields, schedule: { preset }, ...(usesSgd(facts) && { optimizer }) } as const;
  const learningRate = usesSgd(facts) ? facts.learningRate : defaultLearningRate(facts);
  return {
    ...withHeadSamples(facts),
    shards: undividedShards(facts),
    spec: { ...facts.spec, model, train },
    preset,
    learningRate,
  };
}

export function hasVideoLora(spec: JobSpec): boolean {
  return hasClips(spec) && hasLoraPreset(spec);
}

/** Whether this file's LoRA stage applies, instead of the general one of lora-preset.ts. */
export function hasVideoRecipe(spec: JobSpec): boolean {
  return hasVideoLora(spec) && isInVersion(videoLoraStage, spec);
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
