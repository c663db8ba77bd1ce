// Determines how much a stage's all-reduces send, and how often. Pure.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { type ExchangeSize, exchangesPerStep, networkBytes, type Topology } from '@thaw/schedule/step-time.ts';
import type { PreparedStage } from './prepared-job.ts';

interface ExchangingStage extends Pick<PreparedStage, 'stage' | 'plan'> {
  readonly trainable: readonly { readonly shape: readonly number[] }[];
}

/** A round of local steps, or a step with gradient accumulation, sends 4 bytes per trainable parameter, whatever train.gradientPrecision is. */
export function exchangeSize({ data, train }: ResolvedJob, { stage, plan, trainable }: ExchangingStage): ExchangeSize {
  const localSteps = localStepsOf(stage);
  const elementBytes = train.gradientPrecision === 'int16' && localSteps === 1 && !stage.accumulatesGradients ? 2 : 4;
  const wireBytes = elementBytes * trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  return {
    shards: stageShards(data, stage),
    stepsPerEpoch: plan.stepsPerEpoch,
    localSteps,
    wireBytes,
  };
}

/** Mean bytes per step that all nodes together send to each other. */
export function networkBytesPerStep(size: ExchangeSize, trainers: number, topology: Topology): number {
  const { wireBytes, stepsPerEpoch, localSteps } = size;
  return Math.round(networkBytes(trainers, wireBytes, topology) * exchangesPerStep(stepsPerEpoch, localSteps));
}
