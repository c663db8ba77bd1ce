// Estimates how long each part of a job takes on one typical trainer. The remaining time is these estimates scaled by
// the observed speed, because later stages may be much slower than the current one. Pure.

import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { isCachedEarlier, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { EstimatedTimes, JobPlan } from '@thaw/job/job-plan.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { totalTestViews } from '@thaw/job/total-test-views.ts';
import { forwardMacs, stepMacs, typicalMacsPerThreadSecond } from '@thaw/models/mac-count.ts';
import { jobCosts } from '@thaw/schedule/cost-constants.ts';
import { stageSamples } from '@thaw/schedule/resolved-stage.ts';
import type { MeasuredTimes } from '@thaw/schedule/scale-estimate.ts';
import { mixesInput } from './mixing.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { cachedSamples, viewsUsed } from './trainer-needs.ts';

type JobModel = Pick<PreparedJob, 'job' | 'graph'>;
/** A model with the values of its frozen weights, if they are available. */
type FrozenModel = JobModel & Partial<Pick<PreparedJob, 'weights'>>;
type Named = readonly { readonly name: string }[];

interface Planned extends JobModel, Pick<PreparedJob, 'weights'>, Pick<JobPlan, 'samples' | 'windows'> {
  readonly stages: readonly PreparedStage[];
}

/** Number of batches that the determinism check computes, to verify that features do not depend on batch position. */
export const probedBlocks = 3;

/** The plan's time estimates; absent for GPUs and for engines other than TensorFlow, whose speed is unknown. */
export function estimateTimes(planned: Planned): Pick<JobPlan, 'usualTimes'> {
  return hasTypicalSpeed(planned.job) ? { usualTimes: timesAt(planned, typicalMacsPerSecond(planned.job)) } : {};
}

/** The time estimates for a trainer that computes this many multiply-accumulates (MACs) per second. */
export function timesAt(planned: Planned, macsPerSecond: number): EstimatedTimes {
  const { job, graph, weights, stages, samples, windows } = planned;
  const scale = typicalMacsPerSecond(job) / macsPerSecond;
  const forward = (paths: readonly string[] = []): number =>
    scale * estimateForwardSeconds({ job, graph, weights }, paths);
  const cuts = widestCuts(graph, job.stages);
  const tested = stages.findLast(({ stage }) => !stage.isFallback);
  // The full forward pass already counts one window per sample.
  const otherWindows = windows ? windows.test - samples.test : 0;
  const otherWindowsCost = otherWindows * forward(tested?.partition.prefix ?? []);
  const testPasses = job.data.testViews ? totalTestViews(job, samples) : samples.test;
  return {
    cachedTestSeconds: testPasses * forward(tested?.partition.suffix),
    rowSeconds: forward(stages[0]?.partition.prefix),
    exportSeconds: 4 * parametersOf(graph.layers) * jobCosts.exportSecondsPerWeightByte,
    testSeconds: testPasses * forward(graph.layers.map(({ path }) => path)) + otherWindowsCost,
    probeSeconds:
      probedBlocks * blockSizeOf(graph) * Math.max(...stages.map(({ partition }) => forward(partition.prefix))),
    stages: stages.map((prepared, index) => {
      const { stage, plan, partition } = prepared;
      const prefix = forward(partition.prefix);
      const extractedSamples = isCachedEarlier(cuts, index)
        ? 0
        : cachedSamples({ job, plan: planned }, viewsUsed({ job }, plan), stage);
      // Fresh views, and inputs mixed with other samples, have no cacheable features.
      const uncachedPrefixSeconds = mixesInput(job) || stage.views === 'fresh' ? stage.microBatch * prefix : 0;
      return {
        passSeconds: extractedSamples * (windows?.ofSample ?? 1) * prefix,
        shardSeconds: scale * estimateShardSeconds({ job, graph }, prepared) + uncachedPrefixSeconds,
        validationSeconds: stageSamples(samples, stage).validation * forward(partition.suffix),
      };
    }),
  };
}

/** Whether the typical CPU speed applies. It does not for GPUs or other engines. */
export function hasTypicalSpeed({ trainers }: ResolvedJob): boolean {
  return trainers.gpus === 0 && trainers.engine === 'tensorflow';
}

/** Seconds for one sample's forward pass through these frozen layers. */
export function estimateForwardSeconds({ job, graph, weights }: FrozenModel, paths: readonly string[]): number {
  const wanted = new Set(paths);
  const computed = graph.layers.filter(({ path }) => wanted.has(path));
  return computed.reduce((sum, layer) => sum + forwardMacs(graph, layer, weights), 0) / typicalMacsPerSecond(job);
}

/** Seconds for the forward and backward pass of one shard's micro-batch, starting from cached features. */
export function estimateShardSeconds(
  { job, graph }: JobModel,
  { stage, partition, trainable }: Pick<PreparedStage, 'stage' | 'partition'> & { readonly trainable: Named },
): number {
  const macs = stepMacs(graph, partition, new Set(trainable.map(({ name }) => name)));
  return (stage.microBatch * macs) / typicalMacsPerSecond(job);
}

/** A machine's speed relative to a typical one, from its measured times for the last stage. */
export function relativeSpeedOf(prepared: PreparedJob, { stages }: Pick<MeasuredTimes, 'stages'>): number | undefined {
  const last = prepared.stages.findLastIndex(({ stage }) => !stage.isFallback);
  const [stage, times] = [prepared.stages[last], stages[last]];
  if (!stage || !times) return undefined;
  // Include the frozen layers, because a head-only step is dominated by overhead rather than MACs.
  const estimatedSeconds =
    estimateForwardSeconds(prepared, stage.partition.prefix) + estimateShardSeconds(prepared, stage);
  return estimatedSeconds / (times.frozenSeconds + times.shardSeconds);
}

/** Multiply-accumulates (MACs) per second of a typical trainer. */
export function typicalMacsPerSecond({ trainers }: ResolvedJob): number {
  return typicalMacsPerThreadSecond * trainers.threads;
}
