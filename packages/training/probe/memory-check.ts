// Runs one update of each stage on a GPU, with its optimizer state, shards and local steps. A job that does not fit then
// fails before feature extraction, and not hours later. Before a head search, the model has the largest head. The updates are discarded.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ShardWork } from '@thaw/engine/engine.ts';
import { withTrainingRemedies } from '@thaw/engine/gpu-memory-error.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { withBlocksBySize } from '@thaw/graph/stages/ranked.ts';
import { windowsOfSample } from '@thaw/graph/windows.ts';
import { largestCandidate } from '@thaw/job/chosen-model.ts';
import { type ResolvedStage, regularStages } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import type { StepResult } from '../collective/collective.ts';
import { microBatchOf } from '../stage/micro-batch.ts';
import { adoptHead, type JobModel, stageModel } from '../stage/stage-model.ts';
import { openProgram, openStep } from '../stage/stage-runtime.ts';
import type { TrainState } from '../state/train-state.ts';
import type { TrainingStep } from '../step/training-step.ts';
import { probeSamples } from './probe.ts';

/** A stage whose upper bound is below this share of the free memory is not worth the time that its kernels take to compile. */
const uncheckedShareMax = 0.5;
const learningRate = 1e-6;
/** Gradient accumulation holds as much as a step with this many shards: the sum, and the gradients of queued micro-batches. */
const accumulationGradients = 4;
const noBuffer = (): Float32Array => new Float32Array(0);

/** `rowBytes` is the size of a decoded sample. Throws GpuOutOfMemory. */
export function checkGpuMemory(planned: JobModel, rowBytes: number): void {
  const { context, model } = planned;
  if (!model.device) return;
  const uncheckedBytesMax = uncheckedShareMax * model.device.memory().freeBytes;
  const stages = [...regularStages(context.job.stages).entries()].filter(
    ([index]) => (context.stageGpuBytes?.[index] ?? 0) > uncheckedBytesMax,
  );
  const largest = stages.length > 0 && largestCandidate(context);
  const checked = largest ? adoptHead(planned, largest) : planned;
  // In this order, no stage changes the frozen weights of a compiled program, which the determinism check reuses.
  for (const [index, stage] of stages.reverse()) {
    try {
      runStage(
        stageModel(checked, stage),
        { index, stage: withBlocksBySize(stage, context.graph, 'largest') },
        rowBytes,
      );
    } catch (thrown) {
      if (thrown instanceof ThawError && thrown.code === 'GpuOutOfMemory')
        throw new ThawError(thrown.code, `stage "${stage.name}": ${thrown.message}`, { cause: thrown.cause });
      // Blank features may have no finite gradient, which says nothing about the real ones.
      if (!(thrown instanceof ThawError) || thrown.code !== 'NonFinite') throw thrown;
    }
  }
  if (largest) model.writeWeights(new Map([...context.source].filter(([name]) => name.startsWith('head/'))));
}

function runStage(
  { context, model }: JobModel,
  { index, stage }: { readonly index: number; readonly stage: ResolvedStage },
  rowBytes: number,
): void {
  const { job, graph, source } = context;
  const { microBatch } = stage;
  const state: TrainState = new Map();
  const { program, statistics, trainable } = openProgram({ context, model }, stage, state, true);
  const step = openStep({ context, model, index, stage, statistics, program, state });
  const refs = probeSamples(context).slice(0, microBatch);
  const features = new Float32Array(microBatch * windowsOfSample(graph) * program.partition.boundaryFloats);
  const batch = microBatchOf(context, { refs, present: refs.map(() => true), features, microBatch, epoch: 0 });
  const length = stage.accumulatesGradients
    ? accumulationGradients
    : Math.ceil(context.shards.length / job.trainers.replicas);
  const shards = Array.from({ length }, (_, shard) => ({
    shard,
    batch: { ...batch, length: undefined },
    count: refs.length,
  }));
  // A cache miss runs the frozen prefix while the step's memory is in use.
  const recompute = (): void =>
    void withTrainingRemedies(microBatch, () => program.features(new Uint8Array(blockSizeOf(graph) * rowBytes)));
  try {
    if (localStepsOf(stage) > 1) runRound(step, shards.slice(0, 2), recompute);
    else runStep(step, shards, trainable.length);
    recompute();
  } finally {
    step.release();
    program.dispose();
    model.writeWeights(new Map([...source].filter(([name]) => state.has(name))));
  }
}

/** The peak is in the second step of the second shard, when the replica and the sum of the changes both exist. */
function runRound(step: TrainingStep, shards: readonly ShardWork[], duringStep: () => void): void {
  const replica = step.beginRound({ first: 1, last: 2, learningRates: [learningRate, learningRate], maySkip: false });
  try {
    const [statistics = new BigInt64Array(0)] = shards.map((work) => {
      replica.beginShard();
      for (const number of [1, 2]) {
        replica.backward(number, work, noBuffer);
        duringStep();
        replica.measure();
        replica.update();
      }
      return replica.endShard(work.shard);
    });
    replica.average({ sums: new Int32Array(0), isLocal: true, weight: 1, statistics });
  } finally {
    replica.dispose();
  }
}

function runStep(step: TrainingStep, shards: readonly ShardWork[], tensors: number): void {
  const { summed } = step.collect(
    1,
    shards.map((work) => step.backward(work, noBuffer)),
  );
  const count = shards.reduce((sum, shard) => sum + shard.count, 0);
  const reduced: StepResult = {
    step: 1,
    count,
    weight: count,
    loss: 0,
    isLocal: true,
    sums: new Int32Array(0),
    exponents: new Int32Array(tensors),
    statistics: summed?.statistics ?? new BigInt64Array(0),
    nonFinite: [],
    seconds: { announce: 0, reduce: 0 },
    acknowledgedSyncPoint: 0,
    bytes: { sent: 0, received: 0 },
  };
  step.apply(reduced, learningRate);
}
