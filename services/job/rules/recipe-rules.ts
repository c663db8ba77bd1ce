// The recipe of a video job: the LoRA stage with its adapters and augmentation, and the head search (ADRs 39 and 40).

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { adapterKernels, withAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { shallowerCuts } from '@thaw/graph/head-search/candidates.ts';
import { poolingsFor } from '@thaw/graph/head-search/clip-pooling.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { layersMatching } from '@thaw/graph/stages/select.ts';
import type { ClipAugmentation } from '@thaw/tasks/modalities/clips/augment-clip.ts';
import type { ResolvedSamples } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { JobFacts } from '../job-facts.ts';
import type { JobSpec } from '../schema/job.ts';
import { presetOf } from '../schema/train.ts';
import { hasClips } from './input-rules.ts';
import { allowsLinearProbe } from './linear-probe.ts';
import { hasLoraPreset, manyClipsMin } from './lora-preset.ts';
import type { Rule, RuleContext } from './rule.ts';

/** The job file, and the choices that it has no fields for. */
export type Recipe = JobSpec & Pick<JobFacts, 'search'> & Pick<ResolvedSamples, 'augment'>;

interface RecipeFacts extends RuleContext, JobFacts {
  /** The backbone, up to the cut. */
  readonly trunk: Graph;
}

/** There is no flip, because it would swap classes such as "swipe left" and "swipe right". */
export const defaultAugmentation: readonly ClipAugmentation[] = [
  { kind: 'moment' },
  { kind: 'crop', area: [0.7, 1], aspect: [0.85, 1.18] },
];

const defaultRank = 16;
const projections = ['query', 'key', 'value', 'output'].map((name) => `backbone/block_*_${name}`);
/** With an adapter in the first layer, a GPU takes the decoded bytes, and no features pass through the host. */
const patchEmbedding = 'backbone/patches';

/** The runs of a recurring job must stay comparable, and retention needs the whole backbone. */
const fixedArchitecture = [{ field: 'repeat' }, { field: 'retention' }];

export const recipeRules: readonly Rule<Recipe, RecipeFacts>[] = [
  {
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
      if (!isOpen || !isPretrained || labels.values.length < 1000 || !canTrainLora(trunk)) return recipe;
      return { ...recipe, train: { ...train, schedule: { ...train.schedule, preset: 'lp-lora' } } };
    },
  },
  {
    name: 'video-augmentation',
    since: 5,
    when: 'a video job has `lp-lora`',
    sets: 'random crops in space and time, without flips',
    why: 'A flip would swap classes such as left and right.',
    yieldsTo: [{ field: 'data.views' }],
    apply: (recipe) =>
      hasClips(recipe) && hasLoraPreset(recipe) && !recipe.data.augment
        ? { ...recipe, augment: defaultAugmentation }
        : recipe,
  },
  {
    name: 'few-clips-crops',
    since: 6,
    when: '`video-augmentation` applies to fewer than 10,000 training clips',
    sets: "crops from 50% instead of 70% of a frame's area",
    why: 'Adapters otherwise overfit so few clips.',
    apply(recipe, { labels }) {
      if (recipe.augment !== defaultAugmentation || labels.values.length >= manyClipsMin) return recipe;
      const augment = defaultAugmentation.map(
        (one): ClipAugmentation => (one.kind === 'crop' ? { ...one, area: [0.5, 1] } : one),
      );
      return { ...recipe, augment };
    },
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
      if (!isOpen || labels.values.length < 32) return recipe;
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
      recipe.search && labels.values.length >= 600 ? { ...recipe, search: { ...recipe.search, penalty: 1 } } : recipe,
  },
  {
    name: 'safe-depth',
    since: 6,
    when: '`head-search` applies to `lp-lora` with 10,000 training clips or more',
    sets: "the deepest cut that is within 10 points of the best probe's score",
    why: 'A probe on 2,000 clips underrates blocks that far more clips can adapt.',
    apply(recipe, { labels }) {
      if (!recipe.search || !hasLoraPreset(recipe) || labels.values.length < manyClipsMin) return recipe;
      return { ...recipe, search: { ...recipe.search, depthLeadMin: 0.1 } };
    },
  },
  {
    name: 'lora-adapters',
    when: 'the preset is `lp-lora`',
    sets: `rank ${defaultRank} in a transformer's patch embedding and attention, or in the last third of a CNN`,
    why: "A CNN's early activations take most of the memory.",
    apply(recipe, { trunk }) {
      if (!hasLoraPreset(recipe)) return recipe;
      const adapters = { rank: defaultRank, layers: defaultLayers(trunk), ...recipe.model.adapters };
      return { ...recipe, model: { ...recipe.model, adapters } };
    },
  },
  {
    name: 'lora-skips',
    since: 6,
    when: 'the preset is `lp-lora`',
    sets: '`onNonFinite: skipRare`',
    why: 'One bad batch must not end a long stage.',
    apply: (recipe) =>
      hasLoraPreset(recipe) ? { ...recipe, train: { onNonFinite: 'skipRare', ...recipe.train } } : recipe,
  },
];

/** False for a backbone that is narrower than the rank, or that has a layer without a gradient. */
function canTrainLora(trunk: Graph): boolean {
  try {
    const adapters = adaptersFor(trunk, { rank: defaultRank, alpha: defaultRank, layers: defaultLayers(trunk) });
    partitionFor(withAdapters(trunk, adapters), adapters.flatMap(adapterKernels));
    return true;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code !== 'Internal') return false;
    throw thrown;
  }
}

function defaultLayers(trunk: Graph): string[] {
  const exists = (pattern: string): boolean => layersMatching(trunk, pattern).length > 0;
  if (projections.every(exists)) return [patchEmbedding, ...projections].filter(exists);
  return [`last(${Math.ceil(blocksOf(trunk).length / 3)})`];
}
