// Distributes a job's work over a group of GPUs, from the command to the exported model: startup, preprocessing, the
// extraction pass on all trainers, each stage on its fastest number of them, and the export. Pure.

import { sumOf } from '@thaw/common/data/sum.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { compiledCosts, jobCosts } from '@thaw/schedule/cost-constants.ts';
import { regularStages, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { trainersToCompare } from '@thaw/schedule/scale-estimate.ts';
import type { StepTime } from '@thaw/schedule/step-time.ts';
import { expectedSteps } from '@thaw/schedule/steps.ts';
import { gpuProfile } from './device-profile.ts';
import { type EpochInput, epochInput } from './gpu-epoch-input.ts';
import { stateVectors } from './gpu-memory.ts';
import {
  decodingCores,
  type PassTimes,
  type PreprocessingTime,
  passTimes,
  podsOf,
  preprocessingTime,
  type SampleWork,
  type StageFeatures,
  transferSeconds,
} from './gpu-pass-time.ts';
import { type GpuLayout, gpuStepTimes, type Hardware, largestShare } from './gpu-step-time.ts';
import { jobTimes, type StageWork } from './job-work.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

export interface GpuGroup extends Hardware, GpuLayout {
  readonly work: SampleWork;
}

export interface GpuJobTime<Stage extends GpuStageTime = GpuStageTime> {
  readonly shards: number;
  /** train.microBatch; a stage may override it. */
  readonly microBatch: number;
  /** The whole job: its startup, its preprocessing, its stages and the export. */
  readonly seconds: number;
  /** The time for which trainers run, times their number. They start after the listing and the preprocessing. */
  readonly gpuHours: number;
  /** Null if the trainers make the compact copies, or if there are none. */
  readonly preprocessing: PreprocessingTime | null;
  /** Listing the dataset, loading the model and the determinism check. */
  readonly startSeconds: number;
  /** The longest of these is part of the first stage's `featureSeconds`. */
  readonly passSeconds: PassTimes;
  readonly stages: readonly Stage[];
  /** The test and the export. */
  readonly endSeconds: number;
  /**
   * The read throughput that these times need from the shared store, so that the first epoch on compact copies does not wait
   * for it. It is 0 without such an epoch, and if the store is the trainers' disk.
   */
  readonly storeBytesPerSecond: number;
}

/** `stepSeconds` and `exchangeSeconds` are those of all GPUs, up to one per shard. */
export interface GpuStageTime extends StepTime {
  readonly name: string;
  /** The number of GPUs that train the stage, and their step time. */
  readonly fastest: StepTime & { readonly trainers: number };
  readonly microBatch: number;
  readonly localSteps: number;
  /** The expected number of steps. It is below the stage's maximum if the stage can stop early. */
  readonly steps: number;
  /** Computing the features, a head search, and sending the features to the owners of their shards. */
  readonly featureSeconds: number;
  /** Validating one epoch. Its state is stored in the background. */
  readonly epochEndSeconds: number;
  readonly input: EpochInput;
  /** The time in which trainers can fetch this stage's copies: during the stage before and the first epoch. 0 without copies. */
  readonly copyFetchSeconds: number;
  readonly bottleneck: keyof EpochInput['seconds'] | 'training';
  /** The CPU cores that keep one GPU busy, including one for the compute thread. */
  readonly cores: number;
  /** The whole stage. */
  readonly seconds: number;
}

/** Trainers that would get the model too late to save any time are left out. */
export function gpuJobTime(prepared: PreparedJob, group: GpuGroup): GpuJobTime {
  const { job, plan } = prepared;
  const times = jobTimes(prepared, gpuProfile(prepared, group.slowdowns), group.work.counts);
  const stageModels = regularStages(job.stages).map((_, index) => stageTimes(prepared, index, group));
  const { weightBytes } = group.work.counts;
  const listSeconds =
    sumOf(Object.values(plan.samples)) * jobCosts.listSecondsPerSample[prepared.remote ? 'remote' : 'local'];
  const compileSeconds = job.trainers.compile ? compiledCosts.startSeconds : 0;
  const fixedSeconds = listSeconds + jobCosts.startSeconds + compileSeconds + times.probeSeconds;
  const preprocessing = preprocessingTime(prepared, group.work, group);
  const sendSeconds = Math.max(
    weightBytes * jobCosts.startSecondsPerWeightByte,
    transferSeconds(weightBytes, 'coordinator', group),
  );
  const timeOn = (gpus: number): GpuJobTime => {
    // The trainers get the weights one after another, and each starts to extract features when it has them.
    const weightsSeconds = ((gpus + 1) / 2) * (jobCosts.startSecondsPerTrainer + sendSeconds);
    const startSeconds = fixedSeconds + weightsSeconds;
    const stages = stageModels.map((timeOf) => timeOf(gpus));
    // Trainers also fetch copies while they wait for the weights, if those exist by then.
    const streaming = stages.find(({ copyFetchSeconds }) => copyFetchSeconds > 0);
    const copyBytes = streaming ? streaming.input.filledBytes + streaming.input.fetchedBytes : 0;
    const fetchSeconds = (streaming?.copyFetchSeconds ?? 1) + (preprocessing ? weightsSeconds : 0);
    const decodingSeconds = group.work.testDecodeSeconds / decodingCores({ ...group, gpus });
    const endSeconds =
      Math.max(times.cachedTestSeconds, decodingSeconds) / (stages.at(-1)?.fastest.trainers ?? 1) + times.exportSeconds;
    const seconds = startSeconds + sumOf(stages.map((stage) => stage.seconds)) + endSeconds;
    return {
      shards: job.data.shards,
      microBatch: job.train.microBatch,
      seconds: seconds + (preprocessing?.seconds ?? 0),
      gpuHours: (group.gpus * (seconds - listSeconds)) / 3600,
      preprocessing,
      startSeconds,
      passSeconds: passTimes(prepared, group.work, { ...group, gpus }, preprocessing?.pods ?? 0),
      stages,
      endSeconds,
      storeBytesPerSecond: group.placement === 'nodes' ? copyBytes / fetchSeconds : 0,
    };
  };
  return fastest(trainersToCompare(group.gpus).map(timeOn));
}

/** The first of the choices with the shortest time. */
export function fastest<Choice extends { readonly seconds: number }>(choices: readonly Choice[]): Choice {
  return choices.reduce((best, next) => (next.seconds < best.seconds ? next : best));
}

/** Returns the time of stage `index` as a function of the job's GPUs, up to those of the group. */
export function stageTimes(prepared: PreparedJob, index: number, group: GpuGroup): (gpus: number) => GpuStageTime {
  const planned = prepared.stages[index] as PreparedStage;
  const { stage, plan } = planned;
  const features = group.work.stages[index] as StageFeatures;
  const stepOn = gpuStepTimes(prepared, index, group);
  const stepOnAll = stepOn(group);
  const steps = Math.round(expectedSteps(plan, index === 0));
  const epochs = Math.ceil(steps / plan.stepsPerEpoch);
  const { evaluationSeconds } = gpuProfile(prepared, group.slowdowns)(planned);
  const validationSeconds = evaluationSeconds((group.work.counts.stages[index] as StageWork).validationSamples);
  const { subset } = plan;
  const subsetSeconds = subset ? Math.floor(steps / subset.everySteps) * evaluationSeconds(subset.samples) : 0;
  const otherValidationSeconds = (plan.validatesStart ? validationSeconds : 0) + subsetSeconds;
  // Copies are fetched while the stage before trains, and the rest during the first epoch.
  const before = plan.streamsCopies && index > 0 ? stageTimes(prepared, index - 1, group)(group.gpus) : null;
  const timeOn = (trainers: number): GpuStageTime => {
    // A trainer that trains the stage before fetches little.
    const prefetchSeconds = before && trainers > before.fastest.trainers ? before.seconds - before.featureSeconds : 0;
    const members = { ...group, gpus: trainers };
    const [step, share] = [stepOn(members), largestShare(prepared, trainers, stage)];
    const input = epochInput(prepared, features, members, stage);
    const { recomputation, download, decoding, cache } = input.seconds;
    const epochEndSeconds = validationSeconds / trainers + jobCosts.epochEndSeconds;
    const trainingSeconds = plan.stepsPerEpoch * step.stepSeconds + epochEndSeconds;
    const gpuSeconds = trainingSeconds + recomputation;
    // Downloads and features share a node's link.
    const epochSeconds = Math.max(gpuSeconds, decoding, download + cache);
    const stepSeconds = step.stepSeconds + (epochSeconds - trainingSeconds) / plan.stepsPerEpoch;
    const copyFetchSeconds = plan.streamsCopies ? prefetchSeconds + epochSeconds : 0;
    const featureSeconds =
      index > 0 && features.frozenSeconds > 0
        ? share * (1 - input.missShare) * features.frozenSeconds
        : Math.max(0, input.fillSeconds - copyFetchSeconds);
    return {
      name: stage.name,
      fastest: { ...step, trainers, stepSeconds },
      microBatch: stage.microBatch,
      localSteps: localStepsOf(stage),
      steps,
      ...stepOnAll,
      featureSeconds,
      epochEndSeconds,
      input,
      copyFetchSeconds,
      bottleneck: bottleneckOf(input, trainingSeconds),
      cores: 1 + Math.ceil((decoding * decodingCores(members)) / gpuSeconds),
      seconds:
        featureSeconds +
        steps * stepSeconds +
        epochs * epochEndSeconds +
        otherValidationSeconds / trainers +
        stageEndSecondsOf(planned),
    };
  };
  const choices = Array.from({ length: Math.min(group.gpus, stageShards(prepared.job.data, stage)) }, (_, i) =>
    timeOn(i + 1),
  );
  return (gpus) => {
    const best = fastest(choices.slice(0, gpus));
    if (index > 0) return best;
    const parts = passTimes(prepared, group.work, { ...group, gpus }, podsOf(prepared, group));
    const pass = Math.max(...Object.values(parts)) + searchSeconds(prepared, gpus);
    return { ...best, featureSeconds: pass + best.featureSeconds, seconds: pass + best.seconds };
  };
}

/** One trainer scores each depth of a head search, while its GPU waits. */
function searchSeconds({ plan: { headSearch } }: PreparedJob, gpus: number): number {
  return headSearch
    ? Math.ceil(headSearch.cuts.length / gpus) * headSearch.samples ** 2 * jobCosts.searchSecondsPerPair
    : 0;
}

function bottleneckOf({ seconds }: EpochInput, trainingSeconds: number): GpuStageTime['bottleneck'] {
  const { recomputation, download, decoding, cache } = seconds;
  if (trainingSeconds + recomputation >= Math.max(decoding, download + cache))
    return recomputation > trainingSeconds ? 'recomputation' : 'training';
  if (decoding >= download + cache) return 'decoding';
  return download > cache ? 'download' : 'cache';
}

/** The job waits for a stage's last state to be stored. */
function stageEndSecondsOf(planned: PreparedStage): number {
  const parameters = planned.trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  return 4 * parameters * (1 + stateVectors(planned)) * jobCosts.storeSecondsPerStateByte;
}
