// Chooses the layers whose outputs a GPU keeps for the backward pass.

import { cutPointsOf } from '@thaw/graph/stages/blocks.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { SizedJob } from './gpu-memory.ts';
import { gpuMemoryBytes } from './gpu-memory.ts';
import type { PreparedStage } from './prepared-job.ts';

/** The rest of 24 GB allows for the estimate's error, fragmentation and the CUDA context. */
export const estimatedBytesMax = 18e9;
/** All parts but the last run twice, so the fewest that fit are the fastest. */
const partCounts = [1, 2, 3, 4, 6, 8];

/**
 * Gives activation checkpoints to the stages of a video job that would not fit on a GPU with 24 GB (ADR 41). They can
 * change the rounding, so they depend on the job and never on the GPU or the trainers.
 */
export function withActivationCheckpoints(sized: SizedJob, stages: readonly PreparedStage[]): ResolvedJob {
  const { job, graph } = sized;
  const alone = onOneTrainer(sized);
  // A batch normalization is folded into the layer before it, whose output then does not exist.
  const folded = new Set(graph.layers.flatMap(({ kind, inputs }) => (kind === 'BatchNormalization' ? inputs : [])));
  const cutPoints = new Set(cutPointsOf(graph).filter((path) => path.startsWith('backbone/') && !folded.has(path)));
  const fitted = stages.map((planned) => {
    const { stage, partition, layers, statistics } = planned;
    const trained = partition.suffix.slice(partition.suffix.findIndex((path) => layers.includes(path)));
    const cuts = trained.filter((path) => cutPoints.has(path));
    // Batch statistics would be measured twice.
    const counts = partCounts.filter((parts) => parts === 1 || (parts <= cuts.length && statistics.moved.length === 0));
    const candidates = counts.map((parts) => {
      const ends = Array.from({ length: parts - 1 }, (_, i) => Math.floor(((i + 1) * cuts.length) / parts));
      return parts === 1 ? stage : { ...stage, checkpoints: ends.map((end) => cuts[end - 1] as string) };
    });
    const fits = (one: typeof stage): boolean => gpuMemoryBytes(alone, { ...planned, stage: one }) <= estimatedBytesMax;
    return candidates.find(fits) ?? candidates.at(-1) ?? stage;
  });
  return { ...job, stages: fitted };
}

/** The checkpoints are those that the uncompiled step needs, to which a job may fall back. Fused attention needs far less. */
export function withoutFusedCheckpoints(sized: SizedJob, stages: readonly PreparedStage[]): ResolvedStage[] {
  const alone = onOneTrainer(sized);
  return stages.map((planned) => {
    const stage = { ...planned.stage, fitsFused: true } as const;
    return stage.checkpoints && gpuMemoryBytes(alone, { ...planned, stage }) <= estimatedBytesMax
      ? stage
      : planned.stage;
  });
}

/** A single trainer holds the most gradients. */
export function onOneTrainer(sized: SizedJob): SizedJob {
  return { ...sized, job: { ...sized.job, trainers: { ...sized.job.trainers, min: 1 } } };
}
