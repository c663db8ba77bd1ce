// The default head, loss and schedule of object detection, for a pretrained detector and for the built-in head.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { hasFirstDefaults } from '@thaw/common/job/defaults-version.ts';
import type { ParsedJob } from '@thaw/common/job/parse.ts';
import type { Preset, StageInput } from '@thaw/common/job/presets.ts';
import type { JobSpec } from '@thaw/common/job/schema/job.ts';
import { defaultPreset, type Schedule, scheduleSchema } from '@thaw/common/job/schema/train.ts';
import { normalizedConvolutions } from '@thaw/common/objectives/convolutional-head.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';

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
  const schedule = scheduleOf(spec, facts);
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

interface StagePlan extends Pick<StageInput, 'name' | 'trainable' | 'batchNorm' | 'onEnter' | 'onWorse'> {
  /** The peak learning rate, as a multiple of the optimizer's. */
  readonly rateFactor: number;
  /** The stage has as many epochs as give this number of steps, within `epochRange`. */
  readonly wantedSteps: number;
  readonly epochRange: readonly [least: number, most: number];
}

type Presets = Partial<Record<Preset, readonly StagePlan[]>>;

const head = 'head/**';

const unfreezing = (name: string, layers: string, rateFactor: number): StagePlan => ({
  name,
  trainable: [head, layers],
  rateFactor,
  wantedSteps: 300,
  epochRange: [5, 10],
  onEnter: 'restoreBest',
  onWorse: 'rollback',
});

/** The new classifier needs a learning rate that would damage the pretrained box head. */
const detectorHeads: readonly StagePlan[] = [
  { name: 'classes', trainable: ['head/classes'], rateFactor: 10, wantedSteps: 160, epochRange: [8, 60] },
  { name: 'heads', trainable: [head], rateFactor: 0.3, wantedSteps: 160, epochRange: [8, 60] },
];
/** DETR's transformer was pretrained at 1e-4, and its ResNet at 1e-5. */
const decoder = unfreezing('decoder', 'block(decoder)', 0.1);
const detectorPresets: Presets = {
  'linear-probe': detectorHeads,
  'last-blocks': [...detectorHeads, decoder],
  'lp-ft': [...detectorHeads, decoder, unfreezing('all', 'backbone/**', 0.01)],
};

const newHead: StagePlan = {
  name: 'head',
  trainable: [head],
  rateFactor: 3,
  wantedSteps: 250,
  epochRange: [15, 80],
  batchNorm: 'train',
};
const backbonePresets: Presets = {
  'linear-probe': [newHead],
  'last-blocks': [newHead, unfreezing('last-block', 'last(1)', 0.1), unfreezing('last-two-blocks', 'last(2)', 0.1)],
  'lp-ft': [newHead, unfreezing('all', 'backbone/**', 0.1)],
};

const warmupStepsMax = 10;

/** Boxes become tight only as the learning rate decays, so every stage completes a cosine schedule. */
function scheduleOf({ task, model, data, train }: JobSpec, facts: DetectionFacts): Schedule | undefined {
  const { preset = defaultPreset, epochs: givenEpochs, stages } = train.schedule ?? {};
  const plans = (facts.isDetector ? detectorPresets : backbonePresets)[preset];
  if (stages || !plans || model.adapters) return train.schedule;
  const batch = data.shards * (train.microBatch ?? objectiveOf(task).grid?.microBatch ?? 1);
  const epochSteps = Math.ceil(facts.trainSamples / batch);
  const baseRate = Object.values(train.optimizer ?? {})[0]?.learningRate ?? 1e-3;
  return scheduleSchema.parse({
    stages: plans.map(({ rateFactor, wantedSteps, epochRange: [least, most], ...stage }) => {
      const epochs = givenEpochs ?? Math.min(most, Math.max(least, Math.round(wantedSteps / epochSteps)));
      const warmup = Math.min(warmupStepsMax, Math.floor((epochs * epochSteps) / 10));
      // A custom head may have no batch normalization.
      const batchNorm = model.head?.some((layer) => layer.batchNormalization) === false ? 'frozen' : stage.batchNorm;
      return { ...stage, epochs, warmup, batchNorm, curve: 'cosine', learningRate: rateFactor * baseRate };
    }),
  });
}
