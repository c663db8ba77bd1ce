// Expands presets into stages of fixed length with warmup and cosine decay. Boxes and masks become precise only as the
// learning rate decays, so these stages do not stop early. A stage that trains until a plateau may precede them.

import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { z } from 'zod';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import type { stageSchema } from '../schema/stage.ts';
import { defaultEpochs, defaultPreset, type Preset, type Schedule, scheduleSchema } from '../schema/train.ts';
import { headLayers } from './stage-draft.ts';

type StageInput = z.input<typeof stageSchema>;

export interface StagePlan extends Pick<StageInput, 'name' | 'trainable' | 'batchNorm' | 'onEnter'> {
  /** The peak learning rate, as a multiple of the optimizer's. */
  readonly rateFactor: number;
  /** The stage has as many epochs as give this number of steps, within `epochRange`. */
  readonly wantedSteps: number;
  readonly epochRange: readonly [least: number, most: number];
  /** If set, the stage keeps its peak learning rate until this metric stops improving, and a second stage decays it. */
  readonly plateauMetric?: string;
}

export type Presets = Partial<Record<Preset, readonly StagePlan[]>>;

export const unfreezing = (name: string, layers: string, rateFactor: number): StagePlan => ({
  name,
  trainable: [headLayers, layers],
  rateFactor,
  wantedSteps: 300,
  epochRange: [5, 10],
  onEnter: 'restoreBest',
});

/** The presets that start with a new, batch-normalized head on a frozen backbone. */
export function newHeadPresets(
  plan: Pick<StagePlan, 'rateFactor' | 'wantedSteps' | 'epochRange' | 'plateauMetric'>,
): Presets {
  const head: StagePlan = { name: 'head', trainable: [headLayers], batchNorm: 'train', ...plan };
  return {
    'linear-probe': [head],
    'last-blocks': [head, unfreezing('last-block', 'last(1)', 0.1), unfreezing('last-two-blocks', 'last(2)', 0.1)],
    'lp-ft': [head, unfreezing('all', 'backbone/**', 0.1)],
  };
}

const warmupStepsMax = 10;
/** A plateau lasts this many steps, within a range of epochs. A smaller gain does not end it. */
const plateau = { steps: 60, epochsMin: 2, epochsMax: 10, minDelta: 0.002 } as const;

/** Returns null for a job with adapters, with its own stages, or with a preset that is not in `presets`. */
export function cosineSchedule(spec: JobSpec, presets: Presets, trainSamples: number): Schedule | null {
  const { task, model, data, train } = spec;
  const { preset = defaultPreset, epochs: givenEpochs, stages } = train.schedule ?? {};
  const plans = presets[preset];
  if (stages || !plans || model.adapters) return null;
  const batch = baseShards(data) * (train.microBatch ?? objectiveOf(task).grid?.microBatch ?? 1);
  const epochSteps = Math.ceil(trainSamples / batch);
  const baseRate = Object.values(train.optimizer ?? {})[0]?.learningRate ?? 1e-3;
  // A custom head may have no batch normalization.
  const isNormalized = model.head?.some((layer) => layer.batchNormalization ?? layer.featurePyramid) ?? true;
  return scheduleSchema.parse({
    stages: plans.flatMap(
      ({ rateFactor, wantedSteps, epochRange: [least, most], plateauMetric: metric, ...plan }): object[] => {
        const epochs = givenEpochs ?? Math.min(most, Math.max(least, Math.round(wantedSteps / epochSteps)));
        const warmup = Math.min(warmupStepsMax, Math.floor((epochs * epochSteps) / 10));
        const stage = {
          ...plan,
          batchNorm: isNormalized ? plan.batchNorm : 'frozen',
          learningRate: rateFactor * baseRate,
        };
        if (metric === undefined) return [{ ...stage, epochs, warmup, curve: 'cosine' }];
        const patience = Math.min(
          plateau.epochsMax,
          Math.max(plateau.epochsMin, Math.ceil(plateau.steps / epochSteps)),
        );
        return [
          { ...stage, epochs: defaultEpochs, warmup, advanceOn: { metric, patience, minDelta: plateau.minDelta } },
          {
            ...stage,
            name: `${plan.name}-decay`,
            epochs,
            curve: 'cosine',
            onEnter: 'restoreBest',
          },
        ];
      },
    ),
  });
}
