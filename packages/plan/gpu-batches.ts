// Advises data.shards and train.microBatch for a GPU job, at the same batch size. Each local shard costs a full set of
// kernel launches and holds a gradient until the step ends, so the fewest shards whose micro-batch fits are best. Pure.

import { referenceGpu } from '@thaw/schedule/cost-constants.ts';
import { batchSizeOf, type ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf, localStepsShardsMax } from '@thaw/schedule/rounds.ts';
import { gpuMemoryBytes } from './gpu-memory.ts';
import { oversizedTensor } from './gpu-tensors.ts';
import { type PreparedJob, type PreparedStage, withoutCompilation } from './prepared-job.ts';
import { atLargestHead } from './stage-tensors.ts';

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
  const { replicas, max, autoscaleMax } = prepared.job.trainers;
  const gpus = autoscaleMax === undefined ? max : replicas;
  const advised = withAdvisedShards(prepared, gpus, gpu);
  const isDivisible = advised !== null || shardCounts(prepared, gpus).length > 0;
  return { gpus, gpu: gpu.name, isDivisible, advised: advised && layoutOf(advised) };
}

/** The job with the fewest shards that divide among the GPUs and fit, at the same batch size; null if there are none. */
export function withAdvisedShards(prepared: PreparedJob, gpus: number, gpu?: TargetGpu): PreparedJob | null {
  if (keepsDefaultBatch(prepared, gpu)) return prepared;
  for (const shards of shardCounts(prepared, gpus)) {
    const changed = withShards(prepared, shards);
    // Larger micro-batches must also fit if the compilation check fails.
    const sized = shards < prepared.job.data.shards ? withoutCompilation(changed) : changed;
    if (changed.stages.every((stage) => fitsGpu(sized, stage, gpu))) return changed;
  }
  return null;
}

/** Setting the shards of a large dataset would also turn off the learning rates and local steps that go with its default. */
export function keepsDefaultBatch(prepared: PreparedJob, gpu?: TargetGpu): boolean {
  return prepared.hasScaledBatch === true && prepared.stages.every((stage) => fitsGpu(prepared, stage, gpu));
}

export function fitsGpu(prepared: PreparedJob, stage: PreparedStage, gpu: TargetGpu = referenceGpu): boolean {
  if (oversizedTensor(prepared.job.task, prepared.graph, stage) !== null) return false;
  return gpuBytesNeeded(prepared, stage) <= gpu.memoryBytes;
}

/** An upper bound on the GPU memory that training a stage takes. */
export function gpuBytesNeeded(prepared: PreparedJob, stage: PreparedStage): number {
  return Math.ceil(gpuMemoryBytes(...atLargestHead(prepared, stage)) / estimateShareMin + gpuReserveBytes);
}

/**
 * The job with these local steps, one value per stage. As in a job file, they have no effect with one shard. A stage with
 * gradient accumulation takes none.
 */
export function withLocalSteps(prepared: PreparedJob, values: readonly number[]): PreparedJob {
  const stages = prepared.stages.map((one, index) => {
    const { localSteps: _, ...stage } = one.stage;
    const localSteps = prepared.job.data.shards > 1 && !stage.accumulatesGradients ? (values[index] ?? 1) : 1;
    return { ...one, stage: { ...stage, ...(localSteps > 1 && { localSteps }) } };
  });
  return { ...prepared, job: { ...prepared.job, stages: stages.map(({ stage }) => stage) }, stages };
}

/** The multiples of the number of GPUs that divide the batch size of every stage, in ascending order. */
function shardCounts({ job, plan }: PreparedJob, gpus: number): number[] {
  const batches = [job.train, ...job.stages].map((part) => batchSizeOf(job, part));
  const divides = (shards: number): boolean =>
    batches.every(
      (batch) => batch % shards === 0 && batch >= microBatchMin * shards && batch <= microBatchMax * shards,
    );
  const most = job.stages.some((stage) => localStepsOf(stage) > 1) ? localStepsShardsMax : shardsMax;
  const length = Math.floor(Math.min(most, plan.samples.train) / gpus);
  return Array.from({ length }, (_, i) => (i + 1) * gpus).filter(divides);
}

/** The job with this number of shards, at the nearest possible batch size. */
export function withShards(prepared: PreparedJob, shards: number): PreparedJob {
  const { job } = prepared;
  // A job file that sets data.shards has no stage with shards of its own.
  const rescaled = <Part extends Batched>(part: Part): Part => ({
    ...part,
    ...(part.shards && { shards }),
    microBatch: Math.max(microBatchMin, Math.round(batchSizeOf(job, part) / shards)),
  });
  const changed: PreparedJob = {
    ...prepared,
    job: { ...job, data: { ...job.data, shards }, train: rescaled(job.train) },
    stages: prepared.stages.map((one) => ({ ...one, stage: rescaled(one.stage) })),
  };
  return withLocalSteps(changed, job.stages.map(localStepsOf));
}

type Batched = Pick<ResolvedStage, 'microBatch' | 'shards'>;

function layoutOf(prepared: PreparedJob): BatchLayout {
  const { data, train, stages } = prepared.job;
  return {
    shards: data.shards,
    microBatch: train.microBatch,
    stages: stages.flatMap(({ name, microBatch }) => (microBatch === train.microBatch ? [] : [{ name, microBatch }])),
    gpuMemoryBytes: Math.max(...prepared.stages.map((stage) => gpuMemoryBytes(...atLargestHead(prepared, stage)))),
  };
}
