// Estimates a GPU job's time by number of GPUs, in one machine and across nodes: as configured, and with the shards,
// micro-batch size and local steps that suit each number. Pure.

import { parametersOf } from '@thaw/common/model/weights/parameters.ts';
import { jobCosts, referenceGpu } from '@thaw/common/schedule/cost-constants.ts';
import {
  adviseLocalSteps,
  commonLocalSteps,
  type LocalStepsLimit,
  savedShareMin,
} from '@thaw/common/schedule/local-steps-advice.ts';
import { localStepsOf } from '@thaw/common/schedule/rounds.ts';
import { exchangeSeconds, type Topology } from '@thaw/common/schedule/scale-estimate.ts';
import { fitsGpu, withAdvisedShards, withLocalSteps } from './gpu-batches.ts';
import { type GpuGroup, type GpuStageTime, gpuStageTime } from './gpu-stage-time.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { exchangeSize } from './stage-exchange.ts';

export type Placement = 'machine' | 'nodes';

export interface Hardware extends Pick<GpuGroup, 'gpu' | 'slowdowns'> {
  /** The network and cores of trainers on several nodes. */
  readonly topology: Topology;
  /** The cores that one machine's trainers share, and its GPUs. A machine with more GPUs has as many cores for each. */
  readonly machine: { readonly cores: number; readonly gpus: number };
}

export interface GpuScaling {
  /** The GPU whose speed the estimates assume; null if the speed was measured. */
  readonly referenceGpu: string | null;
  readonly machine: Hardware['machine'];
  /** One GPU first, then each placement by number of GPUs. */
  readonly estimates: readonly GpuEstimate[];
  /** The number of GPUs that is worth using with the advised settings. */
  readonly advisedGpus: Readonly<Record<Placement, number>>;
}

export interface GpuEstimate {
  readonly gpus: number;
  readonly placement: Placement;
  /** The job as it is. At most one GPU per shard trains. */
  readonly configured: GpuJobTime;
  readonly advised: GpuJobTime<AdvisedStageTime>;
}

export interface GpuJobTime<Stage extends GpuStageTime = GpuStageTime> {
  readonly shards: number;
  /** train.microBatch; a stage may override it. */
  readonly microBatch: number;
  /** The whole job, including its startup. */
  readonly seconds: number;
  readonly stages: readonly Stage[];
}

export interface AdvisedStageTime extends GpuStageTime {
  /** Why the stage gets no more local steps; null if its exchange does not call for more. */
  readonly limitedBy: LocalStepsLimit | 'memory' | null;
}

const comparedGpus = [2, 4, 8] as const;
/** More GPUs are advised only if they save this share of the job's time. */
const gainShareMin = 0.1;
/** Several GPUs must also save this much over one, because their settings change the weights. */
export const gainSecondsMin = 30;

export function gpuScaling(prepared: PreparedJob, hardware: Hardware): GpuScaling {
  const single = gpuEstimate(prepared, hardware, { gpus: 1, placement: 'machine' });
  const several = (placement: Placement) =>
    comparedGpus.map((gpus) => gpuEstimate(prepared, hardware, { gpus, placement }));
  const [machine, nodes] = [several('machine'), several('nodes')];
  const advisedOf = (estimates: readonly GpuEstimate[]): number =>
    worthwhile([single, ...estimates].map(({ gpus, advised: { seconds } }) => ({ gpus, seconds }))).gpus;
  return {
    referenceGpu: hardware.slowdowns ? null : referenceGpu.name,
    machine: hardware.machine,
    estimates: [single, ...machine, ...nodes],
    advisedGpus: { machine: advisedOf(machine), nodes: advisedOf(nodes) },
  };
}

/** Picks the last choice that is clearly faster than the best before it. The choices have a rising number of GPUs. */
export function worthwhile<Choice extends { readonly seconds: number }>(choices: readonly Choice[]): Choice {
  const secondsMax = (choices[0]?.seconds ?? 0) - gainSecondsMin;
  return choices.reduce((best, next) =>
    next.seconds <= Math.min(secondsMax, (1 - gainShareMin) * best.seconds) ? next : best,
  );
}

type GpuLayout = Pick<GpuEstimate, 'gpus' | 'placement'>;

export function gpuEstimate(prepared: PreparedJob, hardware: Hardware, layout: GpuLayout): GpuEstimate {
  const group = gpuGroup(hardware, layout);
  const sharded = withAdvisedShards(prepared, group.gpus, group.gpu) ?? prepared;
  return { ...layout, configured: gpuJobTime(prepared, group), advised: advisedJobTime(sharded, group) };
}

/** The job's time with the advised local steps: one value for each stage, or one for all stages of a preset. */
export function advisedJobTime(prepared: PreparedJob, group: GpuGroup): GpuJobTime<AdvisedStageTime> {
  const advice = prepared.stages.map((_, index) => stageAdvice(prepared, index, group));
  const each = gpuJobTime(
    withLocalSteps(
      prepared,
      advice.map((one) => one.localSteps),
    ),
    group,
  );
  const time = prepared.hasPreset ? gpuJobTime(withCommonLocalSteps(prepared, each.stages, group), group) : each;
  const stages = time.stages.map((stage, index) => ({ ...stage, limitedBy: advice[index]?.limitedBy ?? null }));
  return { ...time, stages };
}

function withCommonLocalSteps(prepared: PreparedJob, advised: readonly GpuStageTime[], { gpu }: GpuGroup): PreparedJob {
  const withAll = (localSteps: number) =>
    withLocalSteps(
      prepared,
      prepared.stages.map(() => localSteps),
    );
  const common = withAll(commonLocalSteps(prepared.job.task, advised));
  return common.stages.every((stage) => fitsGpu(common, stage, gpu)) ? common : withAll(1);
}

export function gpuGroup({ topology, machine, ...hardware }: Hardware, { gpus, placement }: GpuLayout): GpuGroup {
  if (placement === 'nodes') return { ...hardware, gpus, topology };
  const coresPerTrainer = machine.cores / Math.min(gpus, machine.gpus);
  return { ...hardware, gpus, topology: { ...topology, trainersPerNode: gpus, coresPerTrainer, sharesMemory: true } };
}

export function gpuJobTime(prepared: PreparedJob, group: GpuGroup): GpuJobTime {
  const { job, graph } = prepared;
  const stages = prepared.stages.map((_, index) => gpuStageTime(prepared, index, group));
  const weightSeconds = 4 * parametersOf(graph.layers) * jobCosts.startSecondsPerWeightByte;
  const trainers = prepared.sharedFolder === undefined ? Math.min(group.gpus, job.data.shards) : group.gpus;
  const startSeconds = jobCosts.startSeconds + trainers * (jobCosts.startSecondsPerTrainer + weightSeconds);
  const seconds = stages.reduce((sum, stage) => sum + stage.seconds, startSeconds);
  return { shards: job.data.shards, microBatch: job.train.microBatch, seconds, stages };
}

type StageAdvice = Pick<AdvisedStageTime, 'localSteps' | 'limitedBy'>;

/** Advises local steps only if they fit and shorten the whole stage, which feature extraction may dominate. */
function stageAdvice(prepared: PreparedJob, index: number, group: GpuGroup): StageAdvice {
  const { job, stages } = prepared;
  const withRounds = (localSteps: number): PreparedJob =>
    withLocalSteps(
      prepared,
      stages.map(({ stage }, i) => (i === index ? localSteps : localStepsOf(stage))),
    );
  const timeWith = (localSteps: number): GpuStageTime => gpuStageTime(withRounds(localSteps), index, group);
  const [plain, local] = [timeWith(1), timeWith(2)];
  const planned = stages[index] as PreparedStage;
  const size = exchangeSize(job, withRounds(2).stages[index] as PreparedStage);
  const advice = adviseLocalSteps({
    ...size,
    task: job.task,
    steps: local.steps,
    computeSeconds: local.stepSeconds - local.exchangeSeconds,
    exchangeSeconds: exchangeSeconds(Math.min(group.gpus, size.shards), size.wireBytes, group.topology),
  });
  const savedSecondsMin = savedShareMin * plain.seconds;
  const needsNone = plain.steps * plain.exchangeSeconds < savedSecondsMin;
  const pays = !needsNone && plain.seconds - timeWith(advice.localSteps).seconds >= savedSecondsMin;
  const wanted = pays ? advice : { localSteps: 1, limitedBy: needsNone ? null : advice.limitedBy };
  const own = localStepsOf(planned.stage);
  const changesMemory = wanted.localSteps > 1 !== own > 1;
  const changed = withRounds(wanted.localSteps);
  const fits = !changesMemory || fitsGpu(changed, changed.stages[index] as PreparedStage, group.gpu);
  return fits ? wanted : { localSteps: own, limitedBy: 'memory' };
}
