// The training loop: one epoch of a stage, or its remainder after a stop or a membership change. Results depend on the
// job, the step and the shard, never on which trainer computes them.

import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import { localStepsOf, roundsOf, stopStepOf } from '@thaw/schedule/rounds.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { accumulatedSteps } from '../accumulation/accumulated-steps.ts';
import { trainRound } from '../rounds/local-steps.ts';
import { addRound, requireSamples } from './epoch-sums.ts';
import type { EpochWork, RoundOutcome } from './epoch-work.ts';
import { isNonFiniteError, requireRareSkips } from './non-finite.ts';
import { isFirstRound, observeRound } from './observe-step.ts';
import { type RunningEpoch, startEpoch } from './running-epoch.ts';
import type { StepClock } from './step-clock.ts';
import { computeGradients, trainStep } from './synchronous-step.ts';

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
  const epoch = await startEpoch(work);
  let sums = directive.priorSums ?? noSums;
  let appliedStep = directive.firstStep - 1;
  let reducedBytes = 0;
  let isFirst = isFirstRound(epoch);
  for await (const outcome of trainRounds(epoch)) {
    const { round } = outcome;
    const { acknowledgedSyncPoint, bytes } = outcome.reduced;
    sums = checkedSums(work, sums, outcome);
    appliedStep = round.last;
    reducedBytes += bytes.sent + bytes.received;
    work.applied(appliedStep, sums);
    observeRound(epoch, { ...round, isFirst }, outcome, epoch.clock.lap());
    isFirst = false;
    const endStoredBy = appliedStep === stopStepOf(directive) ? directive.checkpointMember : null;
    await checkpoints.afterStep({ term, revision, rank, step: appliedStep, acknowledgedSyncPoint, endStoredBy, sums });
    if (checkpoints.isHaltAgreed({ revision, acknowledgedSyncPoint })) break;
  }
  if (appliedStep === directive.lastStep && !sums.hasDiverged) requireSamples(work, sums);
  const computeNext = async (): Promise<void> => {
    if (localStepsOf(runtime.stage) === 1 && !runtime.stage.accumulatesGradients)
      await computeGradients(epoch, appliedStep + 1);
  };
  return { sums, reducedBytes, appliedStep, seconds: epoch.clock.total, computeNext };
}

/**
 * Throws NonFinite if training has diverged, unless the stage can restart. All members then train on to the directive's
 * stop, so a halt or a checkpoint on the way needs no special case.
 */
function checkedSums(work: EpochWork, before: EpochSums__Output, outcome: RoundOutcome): EpochSums__Output {
  let sums = before;
  try {
    sums = addRound(work, before, outcome);
    if (outcome.stepsNonFinite > 0) requireRareSkips(work, outcome.round.last, sums.stepsSkipped);
    return sums;
  } catch (thrown) {
    if (!work.directive.mayDiverge || !isNonFiniteError(thrown)) throw thrown;
    return { ...sums, hasDiverged: true };
  }
}

/** The state is that of the latest outcome until the next one is requested. */
async function* trainRounds(epoch: RunningEpoch): AsyncGenerator<RoundOutcome> {
  const { stage } = epoch.runtime;
  if (stage.accumulatesGradients) return yield* accumulatedSteps(epoch);
  for (const round of roundsOf(epoch.directive, localStepsOf(stage)))
    yield await (localStepsOf(stage) === 1 ? trainStep(epoch, round) : trainRound(epoch, round));
}
