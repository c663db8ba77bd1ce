// Estimates the time of a stage's training step on a group of GPUs, including the exchange. Pure.

import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { referenceGpu } from '@thaw/schedule/cost-constants.ts';
import { type ResolvedStage, stageShards } from '@thaw/schedule/resolved-stage.ts';
import {
  defaultTopology,
  fastTopology,
  type StepCost,
  type StepTime,
  shardsPerTrainer,
  stepTime,
  type Topology,
} from '@thaw/schedule/step-time.ts';
import { expectedSteps } from '@thaw/schedule/steps.ts';
import { gpuProfile, type Slowdown } from './device-profile.ts';
import type { TargetGpu } from './gpu-batches.ts';
import { gpuStepCost } from './gpu-times.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { exchangeSize } from './stage-exchange.ts';
import { cachedSamples, viewsUsed } from './trainer-needs.ts';

export type Placement = 'machine' | 'nodes';

export interface GpuLayout {
  readonly gpus: number;
  readonly placement: Placement;
}

export interface Hardware {
  /** The network and cores of trainers on several nodes. */
  readonly topology: Topology;
  /** The cores that one machine's trainers share, and its GPUs. A machine with more GPUs has as many cores for each. */
  readonly machine: { readonly cores: number; readonly gpus: number };
  /** The GPU whose memory the job must fit. Default: the reference GPU. */
  readonly gpu?: TargetGpu | undefined;
  /** For each stage, the measured times as multiples of the estimated ones. Default: 1. */
  readonly slowdowns?: readonly Slowdown[] | undefined;
}

export const defaultHardware: Hardware = {
  topology: defaultTopology,
  machine: { cores: defaultTopology.coresPerTrainer, gpus: 1 },
};

/** Cached features take up to this share of a GPU's memory. */
const residentMemoryShare = 0.25;

/** Returns the step time of stage `index` as a function of its trainers, of which at most one per shard takes part. */
export function gpuStepTimes(
  prepared: PreparedJob,
  index: number,
  hardware = defaultHardware,
): (layout: GpuLayout) => StepTime {
  const size = exchangeSize(prepared.job, prepared.stages[index] as PreparedStage);
  const costOn = gpuStepCosts(prepared, index, hardware);
  return (layout) => stepTime({ ...size, ...costOn(layout.gpus) }, layout.gpus, topologyOf(hardware, layout));
}

/** Returns each trainer's compute time in a step as a function of the number of trainers. */
export function gpuStepCosts(
  prepared: PreparedJob,
  index: number,
  { gpu = referenceGpu, slowdowns }: Hardware,
): (gpus: number) => StepCost {
  const planned = prepared.stages[index] as PreparedStage;
  const samples = cachedSamples(prepared, viewsUsed(prepared, planned.plan), planned.stage);
  const featureBytes = samples * sampleBytesAt(prepared.graph, planned.partition);
  const backwardSeconds = gpuProfile(prepared, slowdowns)(planned).shardSeconds;
  return (gpus) => {
    const residentShare =
      (residentMemoryShare * gpu.memoryBytes) / (largestShare(prepared, gpus, planned.stage) * featureBytes);
    return gpuStepCost(prepared, planned, { backwardSeconds, residentShare: Math.min(1, residentShare) });
  };
}

export function topologyOf({ topology, machine }: Hardware, { gpus, placement }: GpuLayout): Topology {
  if (placement === 'nodes') return topology;
  const coresPerTrainer = machine.cores / Math.min(gpus, machine.gpus);
  return { ...topology, trainersPerNode: gpus, coresPerTrainer, sharesMemory: true };
}

/** The share of the samples that belongs to the trainer with the most shards. */
export function largestShare({ job: { data } }: PreparedJob, gpus: number, stage?: ResolvedStage): number {
  const shards = stageShards(data, stage);
  return shardsPerTrainer(shards, gpus) / shards;
}

const estimatedTrainersMax = 64;

/** Each stage's likely training time on 1, 2, … trainers, from which the coordinator picks its first trainer group. */
export function stageSecondsByTrainers(prepared: PreparedJob, placement: GpuLayout['placement']): number[][] {
  const hardware = { ...defaultHardware, topology: fastTopology };
  return prepared.stages.map(({ plan }, index) => {
    const [timeOn, steps] = [gpuStepTimes(prepared, index, hardware), expectedSteps(plan, index === 0)];
    return Array.from({ length: Math.min(prepared.plan.shards, estimatedTrainersMax) }, (_, i) =>
      Number((steps * timeOn({ gpus: i + 1, placement }).stepSeconds).toPrecision(3)),
    );
  });
}
