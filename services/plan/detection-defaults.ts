// The default head, loss and schedule of object detection, for a pretrained detector and for the built-in head.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { hasFirstDefaults } from '@thaw/job/defaults-version.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { normalizedConvolutions } from '@thaw/tasks/objectives/convolutional-head.ts';
import {
  cosineSchedule,
  headLayers,
  newHeadPresets,
  type Presets,
  type StagePlan,
  unfreezing,
} from './cosine-presets.ts';

/**
 * Whether the job fine-tunes the source's own detection heads. Any other job uses a detector as a backbone. Throws
 * JobInvalid if the loss needs those heads and the job has none.
 */
export function keepsDetector({ task, model, train }: JobSpec, source: Pick<ModelSource, 'detectorClasses'>): boolean {
  const canKeep = task === 'objectDetection' && !!source.detectorClasses && !model.head && model.cut === undefined;
  if (!train.loss?.setPrediction) return canKeep && !train.loss;
  if (canKeep) return true;
  const expected = 'expected a DETR model without model.head and model.cut, or another loss';
  throw new ThawError('JobInvalid', `spec.train.loss: found setPrediction, which needs object queries; ${expected}`);
}

interface DetectionFacts {
  /** The result of keepsDetector(). */
  readonly isDetector: boolean;
  readonly trainSamples: number;
}

/** Fills in the head and the loss, and expands the presets that differ for object detection. Other jobs are unchanged. */
export function withDetectionDefaults(parsed: ParsedJob, facts: DetectionFacts): ParsedJob {
  const { spec } = parsed.job;
  if (spec.task !== 'objectDetection' || (hasFirstDefaults(spec) && !facts.isDetector)) return parsed;
  const loss = spec.train.loss ?? { [facts.isDetector ? 'setPrediction' : 'qualityBoxes']: {} };
  const presets = facts.isDetector ? detectorPresets : backbonePresets;
  const schedule = cosineSchedule(spec, presets, facts.trainSamples) ?? spec.train.schedule;
  // Frozen batch normalization would have no effect in a new head.
  const isNormalized = !facts.isDetector && schedule?.stages?.[0]?.batchNorm === 'train';
  const model = { ...spec.model, head: spec.model.head ?? (isNormalized ? [...normalizedConvolutions] : undefined) };
  const output =
    schedule === spec.train.schedule ? spec.output : { ...spec.output, metric: spec.output.metric ?? 'map' };
  return {
    ...parsed,
    job: { ...parsed.job, spec: { ...spec, model, output, train: { ...spec.train, loss, schedule } } },
  };
}

/** The new classifier needs a learning rate that would damage the pretrained box head. */
const detectorHeads: readonly StagePlan[] = [
  { name: 'classes', trainable: ['head/classes'], rateFactor: 10, wantedSteps: 160, epochRange: [8, 60] },
  { name: 'heads', trainable: [headLayers], rateFactor: 0.3, wantedSteps: 160, epochRange: [8, 60] },
];
/** DETR's transformer was pretrained at 1e-4, and its ResNet at 1e-5. */
const decoder = unfreezing('decoder', 'block(decoder)', 0.1);
const detectorPresets: Presets = {
  'linear-probe': detectorHeads,
  'last-blocks': [...detectorHeads, decoder],
  'lp-ft': [...detectorHeads, decoder, unfreezing('all', 'backbone/**', 0.01)],
};

const backbonePresets = newHeadPresets({ rateFactor: 3, wantedSteps: 250, epochRange: [15, 80] });
