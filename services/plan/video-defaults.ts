// The defaults of video classification and tagging from version 5 on: whole frames, the input size, the head search and
// the LoRA stage (ADRs 39 and 40). They follow from the job file, the model and the number of training clips. The runs of
// a recurring job are compared with each other, so its defaults do not depend on the dataset.

import type { Graph } from '@thaw/graph/graph.ts';
import { type HeadSearch, shallowerCuts } from '@thaw/graph/head-search/candidates.ts';
import { poolingsFor } from '@thaw/graph/head-search/clip-pooling.ts';
import { hasFifthDefaults } from '@thaw/job/defaults-version.ts';
import type { JobFacts } from '@thaw/job/job-facts.ts';
import { allowsLinearProbe } from '@thaw/job/linear-probe.ts';
import { hasLoraPreset } from '@thaw/job/lora-preset.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { presetOf } from '@thaw/job/schema/train.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import type { ClipAugmentation } from '@thaw/tasks/modalities/clips/augment-clip.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { ClipInput } from '@thaw/tasks/modalities/clips/input-fields.ts';
import type { ResolvedSamples } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { canTrainLora } from './lora-defaults.ts';

/** The number of training clips from which each default applies. */
const clipsMin = { headSearch: 32, unfreezing: 1000, largeInput: 20_000 };

export function hasVideoDefaults(spec: JobSpec): boolean {
  return modalityOf(spec.task) === clipModality && hasFifthDefaults(spec);
}

/** Fills in `resize` and `size`. A trained model keeps its own input. */
export async function withVideoInput(
  spec: JobSpec,
  { preprocessing = {}, largeDatasetSize }: ModelSource,
  countClips?: () => Promise<number>,
): Promise<JobSpec> {
  if (!hasVideoDefaults(spec) || 'frames' in preprocessing) return spec;
  const given: ClipInput = spec.model.input ?? {};
  const isSizeOpen = largeDatasetSize && !spec.repeat && (given.size ?? given.height ?? given.width) === undefined;
  const isLarge = isSizeOpen && ((await countClips?.()) ?? 0) >= clipsMin.largeInput;
  const needsCrop = (spec.data.testViews?.crops ?? 1) > 1;
  const input = { ...(!needsCrop && { resize: 'squash' }), ...(isLarge && { size: largeDatasetSize }), ...given };
  return { ...spec, model: { ...spec.model, input } };
}

/** Selects the preset `lp-lora`, unless the job has a schedule, or a model that new adapters do not suit. */
export function withVideoSchedule(spec: JobSpec, trunk: Graph, trainClips: number): JobSpec {
  const { model, train, repeat, retention } = spec;
  const isOpen = !train.schedule?.preset && !train.schedule?.stages && !repeat && !retention;
  const isPretrained = !model.weights?.none && model.adapters?.source === undefined;
  const unfreezes = hasVideoDefaults(spec) && isOpen && isPretrained && trainClips >= clipsMin.unfreezing;
  if (!unfreezes || !canTrainLora(trunk)) return spec;
  return { ...spec, train: { ...train, schedule: { ...train.schedule, preset: 'lp-lora' } } };
}

/** There is no flip, because it would swap classes such as "swipe left" and "swipe right". */
export const defaultAugmentation: readonly ClipAugmentation[] = [
  { kind: 'moment' },
  { kind: 'crop', area: [0.7, 1], aspect: [0.85, 1.18] },
];

/** Adds the default augmentation, and gives the random crops of whole frames the frame's shape. */
export function withVideoAugmentation(spec: JobSpec, samples: ResolvedSamples): ResolvedSamples {
  if (!hasVideoDefaults(spec)) return samples;
  const isOpen = hasLoraPreset(spec) && !spec.data.augment && spec.data.views === undefined;
  const isWhole = !modalityOf(spec.task).isCropped?.(samples.settings);
  const augment = (isOpen ? defaultAugmentation : samples.augment).map((one) =>
    one.kind === 'crop' && isWhole ? { ...one, isRelative: true } : one,
  );
  return { ...samples, augment };
}

type SearchFacts = Pick<JobFacts, 'labels' | 'features' | 'defaultCut' | 'hasPretrainedHead'>;

/** The candidates that the job file leaves open; undefined if there is nothing to choose. */
export function headSearchOf(spec: JobSpec, trunk: Graph, facts: SearchFacts): HeadSearch | undefined {
  const { model, train, repeat, retention } = spec;
  // The other presets cache features for the last blocks, which must be known before the pass.
  const suitsSchedule = hasLoraPreset(spec) || presetOf(train.schedule) === 'linear-probe';
  const keepsArchitecture = repeat || retention || facts.hasPretrainedHead;
  const isOpen = hasVideoDefaults(spec) && allowsLinearProbe(spec) && suitsSchedule && !keepsArchitecture;
  if (!isOpen || facts.labels.values.length < clipsMin.headSearch) return undefined;
  const namesLayers = model.cut !== undefined || model.adapters?.layers;
  const cuts = [model.cut ?? facts.defaultCut, ...(namesLayers ? [] : shallowerCuts(trunk))];
  const poolings = poolingsFor(facts.features);
  return cuts.length * poolings.length > 1 ? { cuts, poolings } : undefined;
}
