// Resolves the schedule: the stages that the job file lists, or those of its preset.

import { actualSize } from '@thaw/common/data/size-factor.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { defaultPreset } from '../schema/train.ts';
import { boundedHead } from './bounded-head.ts';
import { fineTuningRules } from './fine-tuning-stage.ts';
import { atScale, largeDatasetRules } from './large-dataset.ts';
import { hasVideoLora, loraRules } from './lora-preset.ts';
import { presetRules } from './preset-stages.ts';
import { presets } from './presets.ts';
import type { RuleEffect, RuleText } from './rule.ts';
import { resolveStage, type ScheduleFacts, type StageDraft, withoutRollback } from './stage-draft.ts';
import { subsetValidation, withSubsetValidation } from './subset-validation.ts';
import { videoLoraStage, videoStages } from './video-recipe.ts';

export const stageRules: readonly RuleText[] = [
  ...Object.values(presetRules),
  ...Object.values(fineTuningRules),
  ...Object.values(loraRules),
  videoLoraStage,
  boundedHead,
  ...Object.values(largeDatasetRules),
  subsetValidation,
];

export function stagesOf(facts: ScheduleFacts): readonly ResolvedStage[] {
  const drafts = draftsOf(facts).map((draft, index) =>
    index > 0 ? withSubsetValidation(draft, facts) : withoutRollback(draft),
  );
  facts.trace?.push(...stageRules.flatMap((rule) => effectOf(rule, drafts)));
  return drafts.map(({ stage }) => atActualSize(stage));
}

function draftsOf(facts: ScheduleFacts): StageDraft[] {
  const { preset = defaultPreset, stages } = facts.spec.train.schedule ?? {};
  if (stages)
    return stages.map((listed) => atScale({ stage: resolveStage(listed, facts), effects: [] }, facts, listed));
  return hasVideoLora(facts.spec) ? videoStages(facts) : presets[preset](facts);
}

/** Merges a rule's effects on all stages. */
function effectOf(rule: RuleText, drafts: readonly StageDraft[]): RuleEffect[] {
  const ofStages = drafts.map(({ effects }) => effects.filter((effect) => effect.rule === rule));
  const changed = ofStages.flatMap((effects, index) =>
    effects.flatMap((effect) => effect.changed).map((path) => `stages.${index}.${path}`),
  );
  const [first] = ofStages.flat();
  return first ? [{ ...first, changed }] : [];
}

function atActualSize(stage: ResolvedStage): ResolvedStage {
  const { warmupSteps, sampleLimit: limit, subsetValidation: subset } = stage;
  return {
    ...stage,
    warmupSteps: actualSize(warmupSteps),
    ...(limit && { sampleLimit: { train: actualSize(limit.train), validation: actualSize(limit.validation) } }),
    ...(subset && { subsetValidation: { ...subset, samples: actualSize(subset.samples) } }),
  };
}
