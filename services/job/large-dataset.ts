// The defaults for large datasets: more shards, so that more GPUs can train, with the batch size, learning rate and local
// steps that go with them. They depend on the job file and the number of samples, never on the trainers (ADR 28).

import { allAdapters } from '@thaw/graph/stages/select.ts';
import { advisedLocalStepsMax, commonLocalSteps, localLearningRateMax } from '@thaw/schedule/local-steps-advice.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { stageStepsMax } from '@thaw/schedule/steps.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { hasFifthDefaults, hasFourthDefaults } from './defaults-version.ts';
import { defaultShards } from './schema/data.ts';
import type { JobSpec } from './schema/job.ts';

/** The shards double at each of these numbers of training samples, so the batch size grows with their square root. */
const doublingSamples = [20_000, 80_000, 320_000];
/** A head's micro-batch grows too, because its step costs the host more time than the GPU. */
const headMicroBatchMax = 32;
/** Pretrained layers tolerate a higher learning rate only up to a point. */
const backboneRateFactorMax = 2;
const epochRoundsMin = 12;
/** Adapters need their high learning rate, which needs short rounds. Their gradient is small enough for that. */
const adapterLocalStepsMax = 4;

/**
 * The factor on the default number of shards. Micro-batches never shrink in return, because each costs the host a fixed
 * time: one GPU must not get slower.
 */
export function shardFactorOf(spec: JobSpec, trainSamples: number): number {
  if (!hasFourthDefaults(spec) || !leavesBatchOpen(spec) || !suitsMoreShards(spec)) return 1;
  return 2 ** doublingSamples.filter((samples) => trainSamples >= samples).length;
}

/** Whether the job file has neither a batch size nor an EMA decay. Up to version 4, an optimizer or stages count too. */
function leavesBatchOpen(spec: JobSpec): boolean {
  const { data, train } = spec;
  const schedule = hasFifthDefaults(spec) ? [] : [train.optimizer, train.schedule?.stages];
  return [data.shards, train.microBatch, train.ema, ...schedule].every((setting) => setting === undefined);
}

/**
 * Dense prediction has its own schedules. Heads and language models take no local steps by default, so a trainer holds a
 * gradient for each of its shards, which must be small.
 */
function suitsMoreShards({ task, model }: JobSpec): boolean {
  const { grid, predictions } = objectiveOf(task);
  if (predictions.isGenerative) return model.adapters !== undefined;
  return !grid && !model.head?.some((layer) => layer.flatten);
}

export interface DatasetScale {
  readonly trainSamples: number;
  readonly shardFactor: number;
  /** The stage as the job file lists it; absent for a preset's stage. */
  readonly written?:
    | {
        readonly microBatch?: number | undefined;
        readonly learningRate?: number | undefined;
        readonly localSteps?: number | undefined;
      }
    | undefined;
}

/**
 * Adapts a stage to more shards. It keeps its epochs, and Adam's learning rate grows with the square root of the
 * batch size. Adapters keep theirs, which is high already. Values that the job file sets stay as they are.
 */
export function scaledStage(stage: ResolvedStage, spec: JobSpec, scale: DatasetScale): ResolvedStage {
  const { task, train } = spec;
  const { trainSamples, shardFactor, written } = scale;
  if (shardFactor === 1) return stage;
  const isHead = stage.select.every((pattern) => pattern.startsWith('head/'));
  const isRateSet = (train.optimizer ?? written?.learningRate) !== undefined;
  const microBatch =
    isHead && !written?.microBatch ? Math.min(headMicroBatchMax, shardFactor * stage.microBatch) : stage.microBatch;
  const shards = shardFactor * defaultShards;
  const epochSteps = Math.ceil(trainSamples / (shards * microBatch));
  const rateFactor = Math.sqrt((shardFactor * microBatch) / stage.microBatch);
  const rateFactorMax = stage.select.includes(allAdapters) ? 1 : backboneRateFactorMax;
  const learningRate = stage.learningRate * (isHead ? rateFactor : Math.min(rateFactor, rateFactorMax));
  const scaled = {
    ...stage,
    microBatch,
    learningRate: isRateSet ? stage.learningRate : Number(learningRate.toPrecision(2)),
    warmupSteps: written ? stage.warmupSteps : Math.min(stage.warmupSteps, Math.ceil(epochSteps / 2)),
  };
  if (isHead || objectiveOf(task).predictions.isGenerative) return scaled;
  const localStepsMax = takesShortRounds(stage, spec) ? adapterLocalStepsMax : advisedLocalStepsMax;
  const longest = Math.min(localStepsMax, 2 ** Math.floor(Math.log2(epochSteps / epochRoundsMin)));
  const localSteps = commonLocalSteps(task, [{ localSteps: longest, steps: stageStepsMax(stage, epochSteps) }]);
  const local = { ...scaled, localSteps: written?.localSteps ?? train.localSteps ?? localSteps };
  if (isRateSet) return local;
  return { ...local, learningRate: Math.min(local.learningRate, stageRateMax(local, spec, shards)) };
}

function takesShortRounds({ select }: ResolvedStage, spec: JobSpec): boolean {
  return hasFifthDefaults(spec) && select.every((pattern) => pattern === allAdapters || pattern.startsWith('head/'));
}

/** The highest learning rate that suits a stage's local steps. */
export function stageRateMax(stage: ResolvedStage, spec: JobSpec, shards: number): number {
  const isUnlimited = takesShortRounds(stage, spec) && localStepsOf(stage) <= adapterLocalStepsMax;
  return isUnlimited ? Number.POSITIVE_INFINITY : localLearningRateMax(shards);
}
