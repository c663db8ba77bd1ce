// What every round of an epoch needs besides its inputs: this member's batches, the learning rate, the all-reduce, and
// the accounting of time.

import { learningRateAt } from '@thaw/schedule/learning-rate.ts';
import { localStepsOf, type Round, roundsPerEpoch } from '@thaw/schedule/rounds.ts';
import type { StepContribution, StepResult } from '../collective/collective.ts';
import { type EpochData, type EpochWork, ownedShards } from './epoch-work.ts';
import { type StepClock, stepClock } from './step-clock.ts';

export interface RunningEpoch extends EpochWork, Omit<EpochData, 'fill'> {
  /** The shards that this member computes. */
  readonly shards: readonly number[];
  readonly clock: StepClock;
  /** Starts a part of a step, on the clock and on the progress board. */
  enter(part: 'features' | 'compute' | 'exchange' | 'apply'): void;
  learningRateAt(step: number): number;
  /** Resolves with the sums over all members. Throws Superseded if a newer directive arrives first. */
  allReduce(round: Round, local: Pick<StepContribution, 'shards' | 'summed'>): Promise<StepResult>;
}

/** Resolves when the epoch's features are cached. */
export async function startEpoch(work: EpochWork): Promise<RunningEpoch> {
  const { directive, runtime, data, link, collective, checkpoints } = work;
  const clock = stepClock(work.now);
  clock.enter('features');
  link.board.spendOn('features');
  await data.fill();
  clock.lap();
  const shards = ownedShards(work);
  const enter: RunningEpoch['enter'] = (part) => {
    clock.enter(part);
    // The board's `features` is the pass over the dataset, and not the reading of a step's features.
    link.board.enter(part === 'features' ? 'compute' : part);
    if (part === 'features') link.board.spendOn(part);
  };
  return {
    ...work,
    shards,
    ...data,
    clock,
    enter,
    learningRateAt: (step) =>
      (directive.restarts?.rateFactor ?? 1) *
      learningRateAt({ ...runtime, stepInStage: step - directive.stageFirstStep }),
    allReduce(round, local) {
      const step = exchangeNumber(work, round);
      return link.interruptible(
        collective.exchange({ step, acknowledgedSyncPoint: checkpoints.newestSyncPoint(), ...local }),
      );
    },
  };
}

/** The collective needs consecutive numbers, so a stage's rounds count on from its first step, also through a restart. */
function exchangeNumber({ directive, runtime }: EpochWork, round: Round): number {
  const { stageFirstStep, epochFirstStep, restarts } = directive;
  const localSteps = localStepsOf(runtime.stage);
  if (localSteps === 1) return round.first;
  const earlierEpochs = (epochFirstStep - stageFirstStep) / runtime.stepsPerEpoch;
  const inEpoch = (round.first - epochFirstStep) / localSteps;
  const { abandonedSteps = 0, abandonedRounds = 0 } = restarts ?? {};
  const first = stageFirstStep - abandonedSteps + abandonedRounds;
  return first + earlierEpochs * roundsPerEpoch(runtime.stepsPerEpoch, localSteps) + inEpoch;
}
