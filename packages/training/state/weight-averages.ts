// Exponential moving averages (EMA) of trained weights (Polyak & Juditsky 1992), like Keras' use_ema. An average starts
// as the tensor's value after its first update, then follows average = decay * average + (1 - decay) * value.
// Evaluation, the best checkpoint and export use the averages, while training within the stage uses the raw values. The
// next stage replaces the values with the averages, as Keras does at the end of fit(), so a tensor that is frozen from
// then on has only one value.

import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { TensorState, TrainState } from './train-state.ts';

export interface AverageRule {
  readonly stage: number;
  /** Weight of the previous average in each update. */
  readonly decay: number;
}

/** Updates a tensor's average, after an update of its values. */
export function updateAverage(tensor: TensorState, { stage, decay }: AverageRule): void {
  const { value, average } = tensor;
  if (!average) {
    tensor.average = { stage, values: value.slice() };
    return;
  }
  const { values } = average;
  for (let i = 0; i < values.length; i++) {
    values[i] = decay * (values[i] as number) + (1 - decay) * (value[i] as number);
  }
}

/** On entering `stage`, replaces values with their averages from other stages. Returns the changed tensors. */
export function settleAverages(state: TrainState, stage: number): Weights {
  const settled = new Map<string, Tensor>();
  for (const [name, tensor] of state) {
    if (!tensor.average || tensor.average.stage === stage) continue;
    tensor.value.set(tensor.average.values);
    delete tensor.average;
    settled.set(name, { shape: tensor.shape, data: tensor.value });
  }
  return settled;
}

export function averagesOf(state: TrainState): Weights {
  const averages = new Map<string, Tensor>();
  for (const [name, { shape, average }] of state) if (average) averages.set(name, { shape, data: average.values });
  return averages;
}
