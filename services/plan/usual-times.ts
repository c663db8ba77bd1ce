// How long the parts of a job take one trainer of usual pace. The time that is left is reckoned from them, at the pace
// that trainers turn out to have: a stage to come may take much longer than the present one. Pure.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import type { JobPlan, UsualTimes } from '@thaw/common/job/job-plan.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { isStoredBefore, stageCuts } from '@thaw/common/model/stages/feature-levels.ts';
import { withEveryBlock } from '@thaw/common/model/stages/ranked.ts';
import type { MeasuredTimes } from '@thaw/common/schedule/scale-estimate.ts';
import { productsOf, productsOfStep, usualPace } from '@thaw/models/products.ts';
import { mixesInput } from './mixing.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { testViewRows } from './test-view-rows.ts';
import { cachedSamples, viewsMet } from './trainer-needs.ts';

type Network = Pick<PreparedJob, 'job' | 'graph'>;
/** `weights`: those that never change. */
type FrozenNetwork = Network & Partial<Pick<PreparedJob, 'weights'>>;
type Named = readonly { readonly name: string }[];

interface Planned extends Network, Pick<PreparedJob, 'weights'>, Pick<JobPlan, 'samples' | 'windows'> {
  readonly stages: readonly PreparedStage[];
}

/** How many blocks of samples a trainer computes to see that they have the same features in another arrangement. */
const probedBlocks = 3;

/** The plan's field; it is absent where the pace is not known: on a GPU, and with other engines than TensorFlow. */
export function usualTimes(planned: Planned): Pick<JobPlan, 'usualTimes'> {
  const { job, graph, weights, stages, samples, windows } = planned;
  if (!isPaceUsual(job)) return {};
  const forward = (paths: readonly string[]): number => usualForwardSeconds({ job, graph, weights }, paths);
  const cuts = stageCuts(
    graph,
    job.stages.map((stage) => withEveryBlock(stage, graph)),
  );
  // The way through all layers takes one window of a sample along.
  const otherWindows = windows ? windows.test - samples.test : 0;
  const ofOtherWindows = otherWindows * forward(stages.at(-1)?.partition.prefix ?? []);
  const tested = job.data.testViews ? testViewRows(job, samples) : samples.test;
  const times: UsualTimes = {
    testSeconds: tested * forward(graph.layers.map(({ path }) => path)) + ofOtherWindows,
    probeSeconds:
      probedBlocks * blockSizeOf(graph) * Math.max(...stages.map(({ partition }) => forward(partition.prefix))),
    stages: stages.map((prepared, index) => {
      const { stage, plan, partition } = prepared;
      const prefix = forward(partition.prefix);
      const passed = isStoredBefore(cuts, index) ? 0 : cachedSamples({ job, plan: planned }, viewsMet({ job }, plan));
      // What is mixed with other samples has no features that could be kept.
      const again = mixesInput(job) ? stage.microBatch * prefix : 0;
      return {
        passSeconds: passed * (windows?.ofSample ?? 1) * prefix,
        shardSeconds: usualShardSeconds({ job, graph }, prepared) + again,
      };
    }),
  };
  return { usualTimes: times };
}

/**
 * Whether trainers compute at about the usual pace. GPUs and other engines have paces of their own, which are not
 * known.
 */
export function isPaceUsual({ trainers }: ResolvedJob): boolean {
  return trainers.gpus === 0 && trainers.engine === 'tensorflow';
}

/** Seconds that one sample takes through these frozen layers, forward. */
export function usualForwardSeconds({ job, graph, weights }: FrozenNetwork, paths: readonly string[]): number {
  const wanted = new Set(paths);
  const computed = graph.layers.filter(({ path }) => wanted.has(path));
  return computed.reduce((sum, layer) => sum + productsOf(graph, layer, weights), 0) / perSecond(job);
}

/** Seconds of one shard in one step, from its features to the gradients. */
export function usualShardSeconds(
  { job, graph }: Network,
  { stage, partition, trainable }: Pick<PreparedStage, 'stage' | 'partition'> & { readonly trainable: Named },
): number {
  const products = productsOfStep(graph, partition, new Set(trainable.map(({ name }) => name)));
  return (stage.microBatch * products) / perSecond(job);
}

/** How many times as fast as the usual machine one is whose times for the last stage were measured. */
export function paceOf(prepared: PreparedJob, { stages }: Pick<MeasuredTimes, 'stages'>): number | undefined {
  const [stage, times] = [prepared.stages.at(-1), stages.at(-1)];
  if (!stage || !times) return undefined;
  // The frozen layers count too: a step of a new head computes next to nothing, and takes its time all the same.
  const usual = usualForwardSeconds(prepared, stage.partition.prefix) + usualShardSeconds(prepared, stage);
  return usual / (times.frozenSeconds + times.shardSeconds);
}

/** Products and sums that a trainer of usual pace computes in a second. */
export function perSecond({ trainers }: ResolvedJob): number {
  return usualPace * trainers.threads;
}
