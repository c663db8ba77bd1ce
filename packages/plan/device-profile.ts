// A device profile gives the speed of one trainer in a stage. job-work.ts multiplies it by the job's work. Pure.

import { deviceBatchSize, evaluationPartCount, joinsBlocks } from '@thaw/common/data/evaluation-parts.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { forwardMacs, stepMacs, typicalMacsPerThreadSecond } from '@thaw/models/mac-count.ts';
import type { MeasuredStage, MeasuredTimes } from '@thaw/schedule/scale-estimate.ts';
import { gpuBackwardSeconds, gpuInferenceSeconds } from './gpu-times.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

/** `shardSeconds` is the forward and backward pass of one micro-batch, starting from cached features. */
export interface StageSpeed extends MeasuredStage {
  /** Seconds to evaluate this many samples from their cached features. */
  evaluationSeconds(samples: number): number;
}

export type DeviceProfile<Stage = PreparedStage> = (stage: Stage) => StageSpeed;

interface CountedStage extends Pick<PreparedStage, 'stage' | 'partition'> {
  readonly trainable: readonly { readonly name: string }[];
}

/** A device whose time is proportional to the multiply-accumulates (MACs). By default, a typical CPU trainer. */
export function macProfile(
  { job, graph, weights }: Pick<PreparedJob, 'job' | 'graph' | 'weights'>,
  macsPerSecond = typicalMacsPerSecond(job),
): DeviceProfile<CountedStage> {
  const forwardSeconds = (paths: readonly string[]): number => {
    const wanted = new Set(paths);
    const computed = graph.layers.filter(({ path }) => wanted.has(path));
    return sumOf(computed.map((layer) => forwardMacs(graph, layer, weights))) / macsPerSecond;
  };
  return ({ stage, partition, trainable }) => ({
    frozenSeconds: forwardSeconds(partition.prefix),
    shardSeconds:
      (stage.microBatch * stepMacs(graph, partition, new Set(trainable.map(({ name }) => name)))) / macsPerSecond,
    evaluationSeconds: (samples) => samples * forwardSeconds(partition.suffix),
  });
}

/** A stage's measured times as multiples of the estimated ones. */
export interface Slowdown {
  readonly frozen: number;
  readonly backward: number;
}

/** The assumed GPU, or a measured one with `slowdowns` for each of the job's stages. */
export function gpuProfile(prepared: PreparedJob, slowdowns: readonly Slowdown[] = []): DeviceProfile {
  const { job, graph, plan, stages } = prepared;
  const blockSize = blockSizeOf(graph);
  return (planned) => {
    const { stage, partition } = planned;
    const { frozen = 1, backward = 1 } = slowdowns[stages.indexOf(planned)] ?? {};
    return {
      frozenSeconds: gpuInferenceSeconds(prepared, partition.prefix) * frozen,
      shardSeconds: gpuBackwardSeconds(prepared, planned) * backward,
      evaluationSeconds(samples) {
        const partSamples = samples / Math.max(1, evaluationPartCount(samples, blockSize, job));
        const isJoined = joinsBlocks(partition.suffix, job.trainers.compile === true) && !plan.windows;
        const batchSize = isJoined ? deviceBatchSize(partSamples, blockSize, stage.microBatch) : blockSize;
        return samples * gpuInferenceSeconds(prepared, partition.suffix, backward, batchSize);
      },
    };
  };
}

/** Compares the times of `thaw plan --measure` with the reference GPU's, so that they also apply to other micro-batch sizes. */
export function slowdownsOf(prepared: PreparedJob, measured: readonly MeasuredStage[]): Slowdown[] {
  return measured.map(({ frozenSeconds, shardSeconds }, index) => {
    const estimated = gpuProfile(prepared)(prepared.stages[index] as PreparedStage);
    return { frozen: frozenSeconds / estimated.frozenSeconds, backward: shardSeconds / estimated.shardSeconds };
  });
}

/** A machine's speed relative to a typical CPU trainer, from its measured times for the last stage. */
export function relativeSpeedOf(prepared: PreparedJob, { stages }: Pick<MeasuredTimes, 'stages'>): number | undefined {
  const last = prepared.stages.findLastIndex(({ stage }) => !stage.isFallback);
  const [stage, measured] = [prepared.stages[last], stages[last]];
  if (!stage || !measured) return undefined;
  // Include the frozen layers, because a head-only step is dominated by overhead rather than MACs.
  const secondsOf = ({ frozenSeconds, shardSeconds }: MeasuredStage): number => frozenSeconds + shardSeconds;
  return secondsOf(macProfile(prepared)(stage)) / secondsOf(measured);
}

/** Whether the typical CPU speed applies. It does not for GPUs or other engines. */
export function hasTypicalSpeed({ trainers }: ResolvedJob): boolean {
  return trainers.gpus === 0 && trainers.engine === 'tensorflow';
}

/** MACs per second of a typical CPU trainer. */
export function typicalMacsPerSecond({ trainers }: ResolvedJob): number {
  return typicalMacsPerThreadSecond * trainers.threads;
}
