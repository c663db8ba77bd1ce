// The rules that complete a job file with the recipe of its task and preset, in order.

import { earlierVideoRules } from './earlier-video-recipe.ts';
import { hasLoraPreset, loraLayers, loraRank } from './lora-preset.ts';
import { hasVideoRecipe, type RecipeRule, videoPreset, videoRules } from './video-recipe.ts';

export const recipeRules: readonly RecipeRule[] = [
  videoPreset,
  ...earlierVideoRules,
  ...videoRules,
  {
    name: 'lora-adapters',
    when: 'the preset is `lp-lora`, and `video-adapters` does not apply',
    sets: `rank ${loraRank} in a transformer's patch embedding and attention, or in the last third of a CNN`,
    why: "A CNN's early activations take most of the memory.",
    apply(recipe, { trunk }) {
      if (!hasLoraPreset(recipe) || hasVideoRecipe(recipe)) return recipe;
      const adapters = { rank: loraRank, layers: loraLayers(trunk), ...recipe.model.adapters };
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
