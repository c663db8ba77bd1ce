// Advises data.shards and train.microBatch for a GPU job, at the same batch size. Each local shard costs a full set of
// kernel launches and holds a gradient until the step ends, so the fewest shards whose micro-batch fits are best. Pure.

import { referenceGpu } from './gpu-feeding.ts';
import { gpuMemoryBytes } from './gpu-memory.ts';
import type { PreparedJob } from './prepared-job.ts';

/** Allowance for the CUDA context, cuDNN's workspace and fragmentation, which gpuMemoryBytes() does not include. */
export const gpuReserveBytes = 1e9;
/** gpuMemoryBytes() may be 25% too low. */
const estimateShareMin = 0.75;
/** The limits of the job schema. */
const [microBatchMin, microBatchMax, shardsMax] = [2, 4096, 4096];

export interface TargetGpu {
  readonly name: string;
  readonly memoryBytes: number;
}

export interface BatchLayout {
  readonly shards: number;
  readonly microBatch: number;
  /** The stages that set another microBatch, with their new values. */
  readonly stages: readonly { readonly name: string; readonly microBatch: number }[];
  /** Estimated peak GPU memory over all stages. */
  readonly gpuMemoryBytes: number;
}

export interface GpuBatches {
  /** trainers.max if the job sets it, otherwise the number of replicas. */
  readonly gpus: number;
  /** The GPU whose memory the micro-batch must fit. */
  readonly gpu: string;
  /** Whether the batch size can be divided evenly among the GPUs. */
  readonly isDivisible: boolean;
  /** Null if the batch size is not divisible, or no micro-batch fits. */
  readonly advised: BatchLayout | null;
}

export function gpuBatches(prepared: PreparedJob, gpu: TargetGpu = referenceGpu): GpuBatches {
  const { job, hasTrainersMax } = prepared;
  const gpus = hasTrainersMax ? job.trainers.max : job.trainers.replicas;
  const batches = [job.train, ...job.stages].map(({ microBatch }) => microBatch * job.data.shards);
  const divides = (shards: number): boolean =>
    batches.every(
      (batch) => batch % shards === 0 && batch >= microBatchMin * shards && batch <= microBatchMax * shards,
    );
  const length = Math.floor(Math.min(shardsMax, prepared.plan.samples.train) / gpus);
  const layouts = Array.from({ length }, (_, i) => (i + 1) * gpus)
    .filter(divides)
    .map((shards) => layoutWith(prepared, shards));
  const advised = layouts.find((one) => one.gpuMemoryBytes / estimateShareMin + gpuReserveBytes <= gpu.memoryBytes);
  return { gpus, gpu: gpu.name, isDivisible: layouts.length > 0, advised: advised ?? null };
}

function layoutWith(prepared: PreparedJob, shards: number): BatchLayout {
  const { job } = prepared;
  const rescaled = <Part extends { readonly microBatch: number }>(part: Part): Part => ({
    ...part,
    microBatch: (part.microBatch * job.data.shards) / shards,
  });
  const train = rescaled(job.train);
  const changed: PreparedJob = {
    ...prepared,
    job: { ...job, data: { ...job.data, shards }, train, stages: job.stages.map(rescaled) },
    stages: prepared.stages.map((one) => ({ ...one, stage: rescaled(one.stage) })),
  };
  return {
    shards,
    microBatch: train.microBatch,
    stages: changed.job.stages.flatMap(({ name, microBatch }) =>
      microBatch === train.microBatch ? [] : [{ name, microBatch }],
    ),
    gpuMemoryBytes: Math.max(...changed.stages.map((stage) => gpuMemoryBytes(changed, stage))),
  };
}
