// Chooses the settings with which a new job finishes soonest on one machine's GPUs. Pure.

import { trainersToCompare } from '@thaw/schedule/scale-estimate.ts';
import { fitsGpu, keepsDefaultBatch, withAdvisedShards, withShards } from './gpu-batches.ts';
import { type GpuGroup, gpuJobTime } from './gpu-job-time.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { advisedJobTime, worthwhile } from './gpu-scaling.ts';
import type { Hardware } from './gpu-step-time.ts';
import type { PreparedJob } from './prepared-job.ts';

export interface BatchSettings {
  readonly shards: number;
  readonly microBatch: number;
  /** One value for all stages, because a new job's stages come from a preset. */
  readonly localSteps: number;
}

export interface GpuSettings {
  readonly replicas: number;
  /** Null for a large dataset, whose defaults suit several GPUs. */
  readonly batch: BatchSettings | null;
  /** Estimated time of the whole job with these settings, and with the best settings for one GPU. */
  readonly seconds: number;
  readonly singleSeconds: number;
}

/** The settings for up to `gpusMax` GPUs, at about the job's batch size; null if one GPU is about as fast. */
export function severalGpuSettings(prepared: PreparedJob, hardware: Hardware, gpusMax: number): GpuSettings | null {
  const work = sampleWork(prepared, hardware);
  const choices = trainersToCompare(gpusMax).map((gpus) =>
    settingsFor(prepared, { ...hardware, work, gpus, placement: 'machine' }),
  );
  const best = worthwhile(choices);
  return best.replicas === 1 ? null : { ...best, singleSeconds: choices[0]?.seconds ?? 0 };
}

function settingsFor(prepared: PreparedJob, group: GpuGroup): Omit<GpuSettings, 'singleSeconds'> {
  const { gpus, gpu } = group;
  if (keepsDefaultBatch(prepared, gpu))
    return { replicas: gpus, batch: null, seconds: gpuJobTime(prepared, group).seconds };
  const fits = (job: PreparedJob): boolean => job.stages.every((stage) => fitsGpu(job, stage, gpu));
  // A new job need not keep its batch size exactly, which three or six GPUs rarely divide.
  const sharded = withAdvisedShards(prepared, gpus, gpu) ?? [withShards(prepared, gpus)].find(fits) ?? prepared;
  const { shards, microBatch, seconds, stages } = advisedJobTime({ ...sharded, hasPreset: true }, group);
  const localSteps = stages[0]?.localSteps ?? 1;
  return { replicas: gpus, batch: { shards, microBatch, localSteps }, seconds };
}
