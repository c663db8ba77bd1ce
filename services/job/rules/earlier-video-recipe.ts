// The rules of the video recipe up to version 6 of the defaults, which stopped runs and pinned jobs still use. Their LoRA
// stage is the general one of lora-preset.ts.

import type { ClipAugmentation } from '@thaw/tasks/modalities/clips/augment-clip.ts';
import { trainSizeOf } from '../job-facts.ts';
import { eachStage, type StageRule } from './stage-draft.ts';
import { hasVideoLora, manyClipsMin, type RecipeRule } from './video-recipe.ts';

const augmentation = (areaMin: number): readonly ClipAugmentation[] => [
  { kind: 'moment' },
  { kind: 'crop', area: [areaMin, 1], aspect: [0.85, 1.18] },
];
const usualAugmentation = augmentation(0.7);

export const earlierVideoRules: readonly RecipeRule[] = [
  {
    name: 'video-augmentation',
    since: 5,
    until: 6,
    when: 'a video job has `lp-lora`',
    sets: "random crops in time, and of at least 70% of a frame's area, without flips",
    why: 'A flip would swap classes such as left and right.',
    yieldsTo: [{ field: 'data.views' }],
    apply: (recipe) =>
      hasVideoLora(recipe) && !recipe.data.augment ? { ...recipe, augment: usualAugmentation } : recipe,
  },
  {
    name: 'few-clips-crops',
    since: 6,
    until: 6,
    when: '`video-augmentation` applies to fewer than 10,000 training clips',
    sets: "crops from 50% instead of 70% of a frame's area",
    why: 'Adapters can overfit so few clips.',
    apply: (recipe, { labels }) =>
      recipe.augment === usualAugmentation && trainSizeOf(labels) < manyClipsMin
        ? { ...recipe, augment: augmentation(0.5) }
        : recipe,
  },
];

export const fewClipsRate: StageRule = {
  name: 'few-clips-rate',
  since: 6,
  until: 6,
  when: 'a video job with `lp-lora` has fewer than 10,000 training clips',
  sets: 'half the learning rates in the LoRA stage',
  why: 'Higher rates can overfit so few clips.',
  apply: eachStage(({ learningRate }, { spec, trainSamples }, index) => {
    const isOpen = index > 0 && hasVideoLora(spec) && !spec.train.optimizer;
    return isOpen && trainSamples < manyClipsMin ? { learningRate: learningRate / 2 } : null;
  }),
};
