// The training loop: one epoch of a stage, or its remainder after a stop or a membership change. Results depend on the
// job, the step and the shard, never on which trainer computes them.

import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import { localStepsOf, type Round, roundsOf, stopStepOf } from '@thaw/schedule/rounds.ts';
import { noSums, unpackMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { StepResult } from '../../collective/collective.ts';
import { trainRound } from '../rounds/local-steps.ts';
import { addRound, requireSamples } from './epoch-sums.ts';
import type { EpochWork, RoundOutcome } from './epoch-work.ts';
import { isSkipped, nonFiniteParts, requireRareSkips } from './non-finite.ts';
import { roundObserver } from './observe-step.ts';
import { samplesAfter } from './reading-order.ts';
import { type RunningEpoch, startEpoch } from './running-epoch.ts';
import type { StepClock } from './step-clock.ts';
import type { ComputedShard } from './training-step.ts';

export interface EpochResult {
  /** Sums over the epoch's steps, those before a stop included, equal on every member. */
  readonly sums: EpochSums__Output;
  /** Bytes that the exchanges have sent and received. */
  readonly reducedBytes: number;
  /** The last applied step. It precedes the directive's stop if the members agreed to halt. */
  readonly appliedStep: number;
  readonly seconds: StepClock['total'];
  /** Precomputes this member's gradients for the next step. Throws Superseded between shards if a directive arrives. */
  readonly computeNext: () => Promise<void>;
}

export async function trainEpoch(work: EpochWork): Promise<EpochResult> {
  const { directive, runtime, checkpoints, term, revision, rank } = work;
  const localSteps = localStepsOf(runtime.stage);
  const epoch = await startEpoch(work);
  let sums = directive.priorSums ?? noSums;
  let appliedStep = directive.firstStep - 1;
  let reducedBytes = 0;
  for (const round of roundsOf(directive, localSteps)) {
    const observer = roundObserver(epoch, round);
    const outcome = await (localSteps === 1 ? trainStep(epoch, round) : trainRound(epoch, round, observer));
    const { acknowledgedSyncPoint, bytes } = outcome.reduced;
    sums = addRound(work, sums, outcome);
    if (outcome.stepsNonFinite > 0) requireRareSkips(work, round.last, sums.stepsSkipped);
    appliedStep = round.last;
    reducedBytes += bytes.sent + bytes.received;
    work.applied(appliedStep, sums);
    observer.finished(outcome, epoch.clock.lap());
    const endStoredBy = appliedStep === stopStepOf(directive) ? directive.checkpointMember : null;
    await checkpoints.afterStep({ term, revision, rank, step: appliedStep, acknowledgedSyncPoint, endStoredBy, sums });
    if (checkpoints.isHaltAgreed({ revision, acknowledgedSyncPoint })) break;
  }
  if (appliedStep === directive.lastStep) requireSamples(work, sums);
  const computeNext = async (): Promise<void> => {
    if (localSteps === 1) await computeGradients(epoch, appliedStep + 1);
  };
  return { sums, reducedBytes, appliedStep, seconds: epoch.clock.total, computeNext };
}

/**
 * One step of synchronous data parallel training: batch and backward pass for each shard, all-reduce, update.
 * cpu-step.ts and ../device/device-step.ts implement the runtime's `backward`, `collect` and `apply`.
 */
async function trainStep(epoch: RunningEpoch, round: Round): Promise<RoundOutcome> {
  const step = round.last;
  const local = epoch.runtime.collect(step, await computeGradients(epoch, step));
  const reduced = await epoch.allReduce(round, local);
  const samples = local.shards.reduce((sum, { count }) => sum + count, 0);
  return { round, reduced, samples, ...update(epoch, step, reduced) };
}

/** Computes the gradients of this member's shards, except those that it computed before a membership change. */
async function computeGradients(epoch: RunningEpoch, step: number): Promise<ComputedShard[]> {
  const { runtime, gradients, directive, link, shards } = epoch;
  const batches = epoch.batchesOf(shards);
  gradients.begin(directive.stage, step, shards);
  const missing = shards.filter((shard) => gradients.found(shard) === null);
  epoch.enter('features');
  await epoch.batchesOf(missing).prepare(step, samplesAfter(epoch, { step, shard: Math.max(...shards) }));
  for (const shard of missing) {
    link.check(epoch.revision);
    epoch.enter('compute');
    const batch = await batches.make(step, shard);
    gradients.add(runtime.backward(batch, gradients.next));
    if (batch.count > 0) link.board.tick(batch.count);
  }
  return shards.flatMap((shard) => gradients.found(shard) ?? []);
}

/** Applies the all-reduced gradient, unless it is not finite or has no samples. */
function update(epoch: RunningEpoch, step: number, reduced: StepResult) {
  epoch.enter('apply');
  const learningRate = epoch.learningRateAt(step);
  const { metrics, statistics } = unpackMetrics(reduced.statistics);
  if (isSkipped(epoch, step, nonFiniteParts(epoch.runtime, { ...reduced, statistics })))
    return { learningRate, metrics: null, applied: null, stepsSkipped: 1, stepsNonFinite: 1 };
  const applied = reduced.weight > 0 ? epoch.runtime.apply({ ...reduced, step, statistics }, learningRate) : null;
  return { learningRate, metrics, applied, stepsSkipped: applied ? 0 : 1, stepsNonFinite: 0 };
}
