// The default head, loss and schedule of semantic segmentation: a feature pyramid on the frozen backbone (ADR 32).

import { hasFourthDefaults, hasThirdDefaults } from '@thaw/job/defaults-version.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { pyramidDecoder } from '@thaw/tasks/objectives/convolutional-head.ts';
import { cosineSchedule, newHeadPresets } from './cosine-presets.ts';

/**
 * Fills in the head and the loss, and expands the presets that first train the head. A job with its own head or cut is
 * unchanged unless that head has a feature pyramid. So is a job with another schedule, which might leave the pyramid's
 * batch normalization frozen.
 */
export function withSegmentationDefaults(parsed: ParsedJob, trainSamples: number): ParsedJob {
  const { spec } = parsed.job;
  const { model, train, output } = spec;
  const hasPyramid = model.head ? model.head.some((layer) => layer.featurePyramid) : model.cut === undefined;
  if (spec.task !== 'semanticSegmentation' || !hasThirdDefaults(spec) || !hasPyramid) return parsed;
  const metric = output.metric ?? 'meanIou';
  const length =
    hasFourthDefaults(spec) && train.schedule?.epochs === undefined
      ? ({ plateauMetric: metric, wantedSteps: 150, epochRange: [3, 30] } as const)
      : ({ wantedSteps: 250, epochRange: [10, 60] } as const);
  const presets = newHeadPresets({ rateFactor: train.optimizer ? 1 : 30, ...length });
  const schedule = cosineSchedule(spec, presets, trainSamples);
  if (!schedule && !model.head) return parsed;
  const completed = {
    ...spec,
    model: { ...model, head: model.head ?? [...pyramidDecoder] },
    train: { ...train, loss: train.loss ?? { crossEntropyDice: {} }, schedule: schedule ?? train.schedule },
    output: schedule ? { ...output, metric } : output,
  };
  return { ...parsed, job: { ...parsed.job, spec: completed } };
}
