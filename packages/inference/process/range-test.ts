// Runs the learning-rate range test for a job's first stage in a single process. It uses the normal training code, but
// takes each step's learning rate from the range instead of the stage's schedule. The resulting weights are discarded.

import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type RangeRecord, type RateRange, rangeRateAt, rangeRecord } from '@thaw/schedule/range-test.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import { noFeatureCounts } from '@thaw/training/cache/feature-counts.ts';
import { openFeatureStore } from '@thaw/training/cache/open-store.ts';
import { noCheckpoints } from '@thaw/training/checkpoints/checkpoints.ts';
import { tensorSetOf } from '@thaw/training/collective/announce.ts';
import { singleMemberCollective, singleMemberGeneration } from '@thaw/training/collective/single-member.ts';
import { newBoardBuffer, type ProgressBoard, progressBoard } from '@thaw/training/link/progress-board.ts';
import type { JobContext } from '@thaw/training/stage/job-context.ts';
import { loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { stageFeatures } from '@thaw/training/stage/stage-features.ts';
import { createStages, type StageRuntime } from '@thaw/training/stage/stage-runtime.ts';
import { beginStage } from '@thaw/training/step/begin-stage.ts';
import { trainEpoch } from '@thaw/training/step/epoch.ts';
import { epochData, type FillWork } from '@thaw/training/step/epoch-data.ts';
import type { EpochWork } from '@thaw/training/step/epoch-work.ts';
import { createStepGradients } from '@thaw/training/step/step-gradients.ts';
import type { Notice, RangeResult, RangeSubject } from './messages.ts';

/** Memory budget for features, unless the job sets one. Features that do not fit are recomputed. */
const featureBytesDefault = 2 ** 30;
const revision = 1;

class Diverged extends Error {}

/** Runs the test, once per process. Throws the same errors as a trainer, except that divergence ends it normally. */
export async function runRangeTest(subject: RangeSubject, notify: (notice: Notice) => void): Promise<RangeResult> {
  const context = contextOf(subject);
  const record = rangeRecord();
  const board = progressBoard(newBoardBuffer());
  const link = linkOf({ board, record, steps: subject.range.steps, notify });
  const { stages, model, engineClass } = await openStages(context, link, notify);
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(context.shards.length, 'lr-find');
  const { layout, bits } = stages.enter(0, { resetOptimizer: false, revision });
  const shards = generation.shardOwners.length;
  await collective.open({ generation, stage: 0, rank: 0, layout, tensorSet: tensorSetOf(layout), shards, bits });
  const work = {
    term: 1,
    revision,
    generation,
    rank: 0,
    context,
    collective,
    gradients: createStepGradients(collective),
    link,
    checkpoints: noCheckpoints,
    now: () => performance.now(),
    turn: async () => undefined,
    log: { debug: () => undefined },
    applied: () => undefined,
  };
  try {
    await beginStage({ ...work, model, runtime: stages.entered(), directive: epochOf(stages.entered(), 0) }, stages);
    const ended = await trainThrough({ ...work, runtime: recorded(stages.entered(), record, subject.range) }, record);
    return { points: record.points, ended, engineClass };
  } finally {
    await collective.close();
  }
}

async function trainThrough(
  work: Omit<EpochWork & FillWork, 'directive' | 'data'>,
  record: RangeRecord,
): Promise<RangeResult['ended']> {
  const { stepsPerEpoch, stageSteps } = work.runtime;
  try {
    for (let epoch = 0; epoch * stepsPerEpoch < stageSteps; epoch++) {
      const assigned = { ...work, directive: epochOf(work.runtime, epoch) };
      await trainEpoch({ ...assigned, data: epochData(assigned) });
    }
  } catch (thrown) {
    if (thrown instanceof Diverged) return 'diverged';
    // If not even the first step was finite, the learning rate is not the cause, so the error is rethrown.
    if (thrown instanceof ThawError && thrown.code === 'NonFinite' && record.points.length > 0) return 'notFinite';
    throw thrown;
  }
  return record.diverged ? 'diverged' : 'range';
}

/**
 * The context of the first stage alone, for the steps of the range. It has no validation set, because nothing is
 * evaluated.
 */
function contextOf({ job, graph, weights, manifest: written, dataRoot, range }: RangeSubject): JobContext {
  const manifest = readManifest(written);
  invariant(job.stages[0] !== undefined, 'a job has a stage');
  // Every step has its own learning rate and loss, so the shards are averaged in every step.
  const { localSteps: _, ...first } = job.stages[0];
  const stage = { ...first, length: { kind: 'steps', steps: range.steps }, advanceOn: null } as const;
  const none = { ids: [], paths: [], labels: [], byteLengths: [] };
  return {
    job: {
      ...job,
      stages: [stage],
      train: { ...job.train, onNonFinite: 'fail' },
      trainers: { ...job.trainers, cache: { ...job.trainers.cache, diskBytes: 0 } },
    },
    graph,
    source: weights,
    manifest: { ...manifest, sets: { ...manifest.sets, validation: none } },
    dataRoot,
    shards: shardTrainSet(manifest, stageShards(job.data, stage)),
  };
}

/** The directive that a coordinator would give for an epoch. Steps count from 1. */
function epochOf({ stepsPerEpoch, stageSteps }: StageRuntime, epoch: number): EpochWork['directive'] {
  const firstStep = epoch * stepsPerEpoch + 1;
  const lastStep = Math.min(stageSteps, firstStep + stepsPerEpoch - 1);
  const whole = { epochFirstStep: firstStep, priorSums: null, checkpointMember: 0, transfer: null, restoring: [] };
  return {
    stage: 0,
    epoch,
    firstStep,
    lastStep,
    ...whole,
    stageFirstStep: 1,
    restoreDigest: '',
    resetOptimizer: false,
  };
}

/**
 * Wraps a stage so that it applies the range's rate, and records the loss that each step began with, penalties
 * included.
 */
function recorded(runtime: StageRuntime, record: RangeRecord, range: RateRange): StageRuntime {
  return {
    ...runtime,
    apply(result) {
      const learningRate = rangeRateAt(range, result.step - 1);
      const applied = runtime.apply(result, learningRate);
      record.add(learningRate, result.loss / result.count + applied.penalty);
      return applied;
    },
  };
}

interface LinkOptions {
  readonly board: ProgressBoard;
  readonly record: RangeRecord;
  readonly steps: number;
  readonly notify: (notice: Notice) => void;
}

/** A stub for the coordinator link. Between micro-batches it reports progress, and stops the test on divergence. */
function linkOf({ board, record, steps, notify }: LinkOptions): EpochWork['link'] {
  return {
    board,
    check() {
      if (record.diverged) throw new Diverged();
      const [done, total] = [board.get('done'), board.get('total')];
      if (board.phase() !== 'features')
        notify({ kind: 'progress', phase: 'step', done: record.points.length, total: steps });
      else if (total > 0) notify({ kind: 'progress', phase: 'features', done: Math.min(done, total), total });
    },
    interruptible: (work) => work,
    observe: () => undefined,
  };
}

async function openStages(context: JobContext, link: EpochWork['link'], notify: (notice: Notice) => void) {
  const loaded = await loadJobModel(context, {
    onBad(samples) {
      for (const { id, reason } of samples) notify({ kind: 'badSample', id, reason });
    },
  });
  const { model } = loaded;
  const { engineClass } = loaded.engine;
  const counts = noFeatureCounts();
  const log = { info: () => undefined, warn: () => undefined };
  const store = openFeatureStore({ context, memoryBytes: featureBytesDefault, cacheDirectory: '', counts, log });
  const features = stageFeatures({ ...loaded, context, engineClass, store, counts, board: link.board, log });
  return { stages: createStages({ context, model, link, features, log }), model, engineClass };
}
