// Estimates a GPU job's time by number of GPUs, in one machine and across nodes: as configured, and with the shards,
// micro-batch size and local steps that suit each number. Pure.

import { prefersSynchronousSteps } from '@thaw/job/job-plan.ts';
import {
  adviseLocalSteps,
  commonLocalSteps,
  type LocalStepsLimit,
  savedShareMin,
} from '@thaw/schedule/local-steps-advice.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { trainersToCompare } from '@thaw/schedule/scale-estimate.ts';
import { exchangeSeconds } from '@thaw/schedule/step-time.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { fitsGpu, keepsDefaultBatch, withAdvisedShards, withLocalSteps } from './gpu-batches.ts';
import { fastest, type GpuGroup, type GpuJobTime, type GpuStageTime, gpuJobTime, stageTimes } from './gpu-job-time.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { type GpuLayout, type Hardware, type Placement, topologyOf } from './gpu-step-time.ts';
import { assumedGpu } from './gpu-times.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { exchangeSize } from './stage-exchange.ts';

export interface GpuScaling {
  /** The GPU whose speed the estimates assume; null if the speed was measured. */
  readonly referenceGpu: string | null;
  readonly machine: Hardware['machine'];
  /** One machine first, then nodes, each by number of GPUs. */
  readonly estimates: readonly GpuEstimate[];
  /** The number of GPUs that is worth using with the advised settings. */
  readonly advisedGpus: Readonly<Record<Placement, number>>;
}

export interface GpuEstimate extends GpuLayout {
  /** The job as it is. */
  readonly configured: GpuJobTime;
  readonly advised: GpuJobTime<AdvisedStageTime>;
}

export interface AdvisedStageTime extends GpuStageTime {
  /** Why the stage gets no more local steps; null if its exchange does not call for more. */
  readonly limitedBy: LocalStepsLimit | 'memory' | 'synchronous' | null;
}

const gpusMax: Readonly<Record<Placement, number>> = { machine: 8, nodes: 64 };
/** More GPUs are advised only if they save this share of the job's time. */
const gainShareMin = 0.1;
/** Several GPUs must also save this much over one, because their settings change the weights. */
export const gainSecondsMin = 30;

export function gpuScaling(prepared: PreparedJob, hardware: Hardware): GpuScaling {
  const work = sampleWork(prepared, hardware);
  const estimatesOf = (placement: Placement): GpuEstimate[] =>
    trainersToCompare(gpusMax[placement])
      .map((gpus) => gpuEstimate(prepared, { ...hardware, work, gpus, placement }))
      .map((estimate, i, all) => {
        // The settings that use all GPUs can be slower than the job's own, or than those for fewer GPUs.
        const best = fastest([estimate.configured, ...all.slice(0, i + 1).map(({ advised }) => advised)]);
        return { ...estimate, advised: withLimits(best, estimate.advised.stages) };
      });
  const [machine, nodes] = [estimatesOf('machine'), estimatesOf('nodes')];
  const advisedOf = (estimates: readonly GpuEstimate[]): number =>
    worthwhile(estimates.map(({ gpus, advised: { seconds } }) => ({ gpus, seconds }))).gpus;
  return {
    referenceGpu: hardware.slowdowns ? null : assumedGpu(prepared).name,
    machine: hardware.machine,
    estimates: [...machine, ...nodes],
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

export function gpuEstimate(prepared: PreparedJob, group: GpuGroup): GpuEstimate {
  const { gpus, placement, gpu } = group;
  const configured = gpuJobTime(prepared, group);
  // The defaults of a large dataset include local steps, except for a language model.
  const keepsDefaults = keepsDefaultBatch(prepared, gpu) && !objectiveOf(prepared.job.task).predictions.isGenerative;
  const advised = keepsDefaults
    ? withLimits(configured, [])
    : advisedJobTime(withAdvisedShards(prepared, gpus, gpu) ?? prepared, group);
  return { gpus, placement, configured, advised };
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
  return withLimits(time, advice);
}

function withLimits(time: GpuJobTime, advice: readonly StageAdvice[]): GpuJobTime<AdvisedStageTime> {
  const stages = time.stages.map((stage, index) => ({ ...stage, limitedBy: advice[index]?.limitedBy ?? null }));
  return { ...time, stages };
}

function withCommonLocalSteps(prepared: PreparedJob, advised: readonly GpuStageTime[], { gpu }: GpuGroup): PreparedJob {
  if (prepared.stages.some(({ plan }) => prefersSynchronousSteps(plan))) return prepared;
  const withAll = (localSteps: number) =>
    withLocalSteps(
      prepared,
      prepared.stages.map(() => localSteps),
    );
  const common = withAll(commonLocalSteps(prepared.job.task, advised));
  return common.stages.every((stage) => fitsGpu(common, stage, gpu)) ? common : withAll(1);
}

type StageAdvice = Pick<AdvisedStageTime, 'localSteps' | 'limitedBy'>;

/** Advises local steps only if they fit and shorten the whole stage, which feature extraction may dominate. */
function stageAdvice(prepared: PreparedJob, index: number, group: GpuGroup): StageAdvice {
  const { job, stages } = prepared;
  const planned = stages[index] as PreparedStage;
  const own = localStepsOf(planned.stage);
  if (prefersSynchronousSteps(planned.plan)) return { localSteps: own, limitedBy: 'synchronous' };
  const withRounds = (localSteps: number): PreparedJob =>
    withLocalSteps(
      prepared,
      stages.map(({ stage }, i) => (i === index ? localSteps : localStepsOf(stage))),
    );
  const timeWith = (localSteps: number): GpuStageTime => stageTimes(withRounds(localSteps), index, group)(group.gpus);
  const [plain, local] = [timeWith(1), timeWith(2)];
  const size = exchangeSize(job, withRounds(2).stages[index] as PreparedStage);
  const advice = adviseLocalSteps({
    ...size,
    task: job.task,
    steps: plain.steps,
    computeSeconds: local.stepSeconds - local.exchangeSeconds,
    exchangeSeconds: exchangeSeconds(Math.min(group.gpus, size.shards), size.wireBytes, topologyOf(group, group)),
  });
  const savedSecondsMin = savedShareMin * plain.seconds;
  const needsNone = plain.steps * plain.exchangeSeconds < savedSecondsMin;
  const pays = !needsNone && plain.seconds - timeWith(advice.localSteps).seconds >= savedSecondsMin;
  const wanted = pays ? advice : { localSteps: 1, limitedBy: needsNone ? null : advice.limitedBy };
  const changesMemory = wanted.localSteps > 1 !== own > 1;
  const changed = withRounds(wanted.localSteps);
  const fits = !changesMemory || fitsGpu(changed, changed.stages[index] as PreparedStage, group.gpu);
  return fits ? wanted : { localSteps: own, limitedBy: 'memory' };
}
