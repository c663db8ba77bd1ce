// Estimates how long a stage takes on a number of GPUs: feature extraction, steps and the ends of its epochs. Pure.

import { loaderCoresMax } from '@thaw/common/modalities/loader-layout.ts';
import { isCachedEarlier, prefixComputes, stageCuts } from '@thaw/common/model/stages/feature-levels.ts';
import { withEveryBlock } from '@thaw/common/model/stages/ranked.ts';
import { sampleBytesAt } from '@thaw/common/model/stored-features.ts';
import { jobCosts, referenceGpu } from '@thaw/common/schedule/cost-constants.ts';
import {
  type MeasuredStage,
  type StepCost,
  type StepTime,
  stepTime,
  type Topology,
} from '@thaw/common/schedule/scale-estimate.ts';
import { expectedSteps } from '@thaw/common/schedule/steps.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { TargetGpu } from './gpu-batches.ts';
import { decodeSecondsOf } from './gpu-feeding.ts';
import { stateVectors } from './gpu-memory.ts';
import { gpuBackwardSeconds, gpuInferenceSeconds, gpuStepCost, readsFeatures } from './gpu-times.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { exchangeSize } from './stage-exchange.ts';
import { cachedSamples, viewsUsed } from './trainer-needs.ts';

export interface GpuGroup {
  readonly gpus: number;
  readonly topology: Topology;
  /** The GPU whose memory the job must fit. Default: the reference GPU. */
  readonly gpu?: TargetGpu | undefined;
  /** For each stage, the measured times as multiples of the estimated ones. Default: 1. */
  readonly slowdowns?: readonly Slowdown[] | undefined;
}

export interface Slowdown {
  readonly frozen: number;
  readonly backward: number;
}

export interface GpuStageTime extends StepTime {
  readonly name: string;
  readonly microBatch: number;
  readonly localSteps: number;
  /** The expected number of steps. It is below the stage's maximum if the stage can stop early. */
  readonly steps: number;
  /** Decoding the samples and filling the feature cache. */
  readonly featureSeconds: number;
  /** Validating one epoch. Its state is stored in the background. */
  readonly epochEndSeconds: number;
  /** The whole stage. */
  readonly seconds: number;
}

/** Cached features take up to this share of a GPU's memory. */
const residentMemoryShare = 0.25;

export function gpuStageTime(prepared: PreparedJob, index: number, group: GpuGroup): GpuStageTime {
  const planned = prepared.stages[index] as PreparedStage;
  const { stage, plan } = planned;
  const size = exchangeSize(prepared.job, planned);
  const step = stepTime({ ...size, ...stageStepCost(prepared, index, group) }, group.gpus, group.topology);
  const steps = Math.round(expectedSteps(plan, index === 0));
  const featureSeconds = featureSecondsOf(prepared, index, group);
  const epochEndSeconds = epochEndSecondsOf(prepared, planned, group);
  return {
    name: stage.name,
    microBatch: stage.microBatch,
    localSteps: size.localSteps,
    steps,
    ...step,
    featureSeconds,
    epochEndSeconds,
    seconds:
      featureSeconds +
      steps * step.stepSeconds +
      Math.ceil(steps / plan.stepsPerEpoch) * epochEndSeconds +
      stageEndSecondsOf(planned),
  };
}

/** The compute time of a stage's step on each of the group's trainers. */
export function stageStepCost(prepared: PreparedJob, index: number, group: GpuGroup): StepCost {
  const planned = prepared.stages[index] as PreparedStage;
  const { gpu = referenceGpu, slowdowns, gpus } = group;
  const samples = largestShare(prepared, gpus) * cachedSamples(prepared, viewsUsed(prepared, planned.plan));
  const featureBytes = samples * sampleBytesAt(prepared.graph, planned.partition);
  return gpuStepCost(prepared, planned, {
    backwardSeconds: gpuBackwardSeconds(prepared, planned) * (slowdowns?.[index]?.backward ?? 1),
    residentShare: Math.min(1, (residentMemoryShare * gpu.memoryBytes) / featureBytes),
  });
}

/** Compares the times of `thaw plan --measure` with the estimates, so that they also apply to other micro-batch sizes. */
export function slowdownsOf(prepared: PreparedJob, measured: readonly MeasuredStage[]): Slowdown[] {
  return measured.map(({ frozenSeconds, shardSeconds }, index) => {
    const planned = prepared.stages[index] as PreparedStage;
    return {
      frozen: frozenSeconds / gpuInferenceSeconds(prepared, planned.partition.prefix),
      backward: shardSeconds / gpuBackwardSeconds(prepared, planned),
    };
  });
}

/** The share of the samples that belongs to the trainer with the most shards. */
function largestShare({ job: { data } }: PreparedJob, gpus: number): number {
  return Math.ceil(data.shards / gpus) / data.shards;
}

/** Only the first stage decodes, while the GPU runs the frozen layers. Later stages start from a cached level. */
function featureSecondsOf(prepared: PreparedJob, index: number, { gpus, topology, slowdowns }: GpuGroup): number {
  const { job, graph, plan } = prepared;
  const planned = prepared.stages[index] as PreparedStage;
  const cuts = stageCuts(
    graph,
    job.stages.map((stage) => withEveryBlock(stage, graph)),
  );
  const isComputed = readsFeatures(prepared, planned) && !isCachedEarlier(cuts, index);
  const frozenSeconds = isComputed
    ? gpuInferenceSeconds(prepared, planned.partition.prefix) * (slowdowns?.[index]?.frozen ?? 1)
    : 0;
  const cores = Math.min(topology.coresPerTrainer, loaderCoresMax);
  const decodeSeconds = index === 0 ? (decodeSecondsOf(prepared) ?? 0) / cores : 0;
  const { train, validation } = plan.windows ?? plan.samples;
  // With a shared cache, the trainers divide the samples independently of the shards.
  const isDivided = index === 0 && prepared.sharedFolder !== undefined && prefixComputes(planned.partition);
  const share = isDivided ? 1 / gpus : largestShare(prepared, gpus);
  return share * (train * viewsUsed(prepared, planned.plan) + validation) * Math.max(frozenSeconds, decodeSeconds);
}

function epochEndSecondsOf(prepared: PreparedJob, planned: PreparedStage, { gpus }: GpuGroup): number {
  const samples = prepared.plan.samples.validation / Math.min(gpus, prepared.job.data.shards);
  const validationSeconds = samples * gpuInferenceSeconds(prepared, planned.partition.suffix);
  return validationSeconds + jobCosts.epochEndSeconds;
}

/** The job waits for a stage's last state to be stored. */
function stageEndSecondsOf(planned: PreparedStage): number {
  const parameters = planned.trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  return 4 * parameters * (1 + stateVectors(planned)) * jobCosts.storeSecondsPerStateByte;
}
