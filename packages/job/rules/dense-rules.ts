// The head, loss and schedule of object detection and semantic segmentation (ADR 32).

import { normalizedConvolutions, pyramidDecoder } from '@thaw/tasks/objectives/convolutional-head.ts';
import type { JobSpec } from '../schema/job.ts';
import type { Presets, StagePlan } from './cosine-presets.ts';
import { cosineSchedule, newHeadPresets, unfreezing } from './cosine-presets.ts';
import type { Rule, RuleContext } from './rule.ts';
import { headLayers } from './stage-draft.ts';

interface DenseFacts extends RuleContext {
  readonly spec: JobSpec;
  /** Whether the job fine-tunes the model's own detection heads. */
  readonly isDetector: boolean;
  readonly trainSamples: number;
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

export const denseRules: readonly Rule<JobSpec, DenseFacts>[] = [
  {
    name: 'pretrained-detector',
    when: 'object detection with a DETR model',
    sets: 'the loss `setPrediction`, and cosine stages for the classifier and then all heads',
    why: "The classifier's learning rate would damage the box head.",
    apply: (spec, facts) => (facts.isDetector ? withDetection(spec, facts) : spec),
  },
  {
    name: 'detection-head',
    when: 'object detection with another model',
    sets: 'a head with batch normalization, the loss `qualityBoxes`, cosine stages and selection by mAP',
    why: 'Boxes become precise only as the learning rate decays.',
    apply: (spec, facts) => (spec.task === 'objectDetection' && !facts.isDetector ? withDetection(spec, facts) : spec),
  },
  {
    name: 'feature-pyramid',
    when: 'semantic segmentation',
    sets: 'a feature pyramid, the loss `crossEntropyDice` and cosine stages',
    why: 'The last feature map is too coarse. The cache grows about sevenfold.',
    apply: (spec, { trainSamples }) => withPyramid(spec, trainSamples),
  },
  {
    name: 'pyramid-plateau',
    when: 'the job has a feature pyramid',
    sets: 'a head stage that ends when mean IoU stops improving, and then the stage `head-decay`',
    why: 'Datasets need very different numbers of epochs.',
    yieldsTo: ['train.schedule.epochs'],
    apply(draft, { spec, trainSamples }) {
      const schedule = hasPyramid(spec) && pyramidSchedule(spec, trainSamples, spec.output.metric ?? 'meanIou');
      return schedule ? { ...draft, train: { ...draft.train, schedule } } : draft;
    },
  },
];

function withDetection(spec: JobSpec, facts: DenseFacts): JobSpec {
  const loss = spec.train.loss ?? { [facts.isDetector ? 'setPrediction' : 'qualityBoxes']: {} };
  const presets = facts.isDetector ? detectorPresets : backbonePresets;
  const schedule = cosineSchedule(spec, presets, facts.trainSamples) ?? spec.train.schedule;
  // Frozen batch normalization would have no effect in a new head.
  const isNormalized = !facts.isDetector && schedule?.stages?.[0]?.batchNorm === 'train';
  const model = { ...spec.model, head: spec.model.head ?? (isNormalized ? [...normalizedConvolutions] : undefined) };
  const output =
    schedule === spec.train.schedule ? spec.output : { ...spec.output, metric: spec.output.metric ?? 'map' };
  return { ...spec, model, output, train: { ...spec.train, loss, schedule } };
}

/** A job with its own head or cut gets no feature pyramid, unless that head has one. */
function hasPyramid({ task, model }: JobSpec): boolean {
  if (task !== 'semanticSegmentation') return false;
  return model.head ? model.head.some((layer) => layer.featurePyramid) : model.cut === undefined;
}

/** A job with another schedule is unchanged, because it might leave the pyramid's batch normalization frozen. */
function withPyramid(spec: JobSpec, trainSamples: number): JobSpec {
  const { model, train, output } = spec;
  if (!hasPyramid(spec)) return spec;
  const schedule = pyramidSchedule(spec, trainSamples);
  if (!schedule && !model.head) return spec;
  // Without a number of epochs, `pyramid-plateau` sets the stages.
  const hasFixedLength = schedule && train.schedule?.epochs !== undefined;
  return {
    ...spec,
    model: { ...model, head: model.head ?? [...pyramidDecoder] },
    train: { ...train, loss: train.loss ?? { crossEntropyDice: {} }, ...(hasFixedLength && { schedule }) },
    output: schedule ? { ...output, metric: output.metric ?? 'meanIou' } : output,
  };
}

function pyramidSchedule(spec: JobSpec, trainSamples: number, plateauMetric?: string) {
  const head = { rateFactor: spec.train.optimizer ? 1 : 30, wantedSteps: 150, epochRange: [3, 30] } as const;
  return cosineSchedule(spec, newHeadPresets({ ...head, ...(plateauMetric && { plateauMetric }) }), trainSamples);
}
