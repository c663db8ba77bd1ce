// The weights that an evaluation uses: a snapshot of the best epoch, or the current ones, which in a stage with EMA are
// the averages. They replace the model's weights only during the evaluation, and never change the training state.

import type { EngineModel, WeightsSnapshot } from '@thaw/engine/engine.ts';
import { evictableWeights } from '../device/device-snapshot.ts';
import type { TrainState } from '../state/train-state.ts';
import { averagesOf } from '../state/weight-averages.ts';
import type { TrainingStep } from '../step/training-step.ts';

export interface OpenedWeights {
  readonly model: EngineModel;
  readonly state: TrainState;
  /** The open stage's step, if there is one, and the tensors that it changes. */
  readonly step: Pick<TrainingStep, 'useAverages'> | undefined;
  readonly names: readonly string[];
}

export function snapshotEvaluated(opened: OpenedWeights): WeightsSnapshot {
  const { model, state, names } = opened;
  const restore = swapWeights(opened, null);
  const weights = model.snapshotWeights(names);
  restore();
  const bytes = names.reduce((sum, name) => sum + (state.get(name)?.value.byteLength ?? 0), 0);
  return model.device ? evictableWeights(model.device, weights, bytes) : weights;
}

export async function withEvaluated<T>(
  opened: OpenedWeights,
  weights: WeightsSnapshot | null,
  work: () => Promise<T>,
): Promise<T> {
  const restore = swapWeights(opened, weights);
  try {
    return await work();
  } finally {
    restore();
  }
}

/** Gives the model these weights or else the averages, and returns a function that undoes it. */
function swapWeights({ model, state, step, names }: OpenedWeights, weights: WeightsSnapshot | null): () => void {
  const before = model.snapshotWeights(weights ? names : [...averagesOf(state).keys()]);
  if (weights) weights.apply();
  else if (step) step.useAverages();
  else model.writeWeights(averagesOf(state));
  return () => {
    before.apply();
    before.dispose();
  };
}
