// Keeps the trainers' recent heartbeats, from which core/progress/pace.ts measures the job's speed. The rates of the
// extraction pass outlast the trainers that they were measured on.

import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { searchStepOf } from '../core/extraction/head-search.ts';
import { warmupStep } from '../core/progress/forecast.ts';
import { limitingResource } from '../core/progress/limit.ts';
import {
  type History,
  meanStepSeconds,
  nextHistory,
  noPace,
  type Pace,
  passDoubling,
  passRate,
  scaledRate,
  secondsInStep,
} from '../core/progress/pace.ts';
import { operationOf } from '../core/progress/position.ts';
import type { JobState } from '../core/state/state.ts';

export interface PaceMeter {
  /** `now` is monotonic time in milliseconds. */
  observe(state: JobState, from: string, beat: Heartbeat__Output, now: number): void;
  read(state: JobState): Pace;
}

/** A rate is compared with that of another trainer count only if it covers this many seconds. */
const comparedSecondsMin = 20;

export function paceMeter(): PaceMeter {
  const histories = new Map<string, History>();
  const ratesByTrainers = new Map<number, number>();
  let pass: Pick<Pace, 'rowsPerSecond' | 'computeSecondsPerRow'> = noPace;
  /** The planned time of a row, for the model to which the rates belong. */
  let rowSeconds: number | undefined;
  let subject = '';
  let group = { trainers: 0, since: 0 };

  const forgetOtherWork = (state: JobState): void => {
    const operation = operationOf(state, []);
    // A stage's steps take as long after a validation as before it.
    const current = `${operation === 'Validating' ? 'Training' : operation} ${state.cursor.stage} ${searchStepOf(state)}`;
    if (current !== subject) histories.clear();
    subject = current;
    const planned = (state.plan.usualTimes ?? state.plan.engineTimes)?.rowSeconds;
    if (planned && rowSeconds && planned !== rowSeconds) {
      pass = scaledRate(pass, planned / rowSeconds);
      ratesByTrainers.clear();
    }
    rowSeconds = planned;
  };

  const ofMembers = ({ generation }: JobState): History[] =>
    (generation?.members ?? []).map(({ incarnation }) => histories.get(incarnation)).filter((one) => one !== undefined);

  const measurePass = (state: JobState, now: number): void => {
    const trainers = state.generation?.members.length ?? 0;
    if (trainers !== group.trainers) group = { trainers, since: now };
    const rate = passRate(ofMembers(state));
    if (!rate) return;
    pass = { ...rate, computeSecondsPerRow: rate.computeSecondsPerRow || pass.computeSecondsPerRow };
    if (rate.ageSeconds >= comparedSecondsMin && rate.ageSeconds <= (now - group.since) / 1000)
      ratesByTrainers.set(trainers, trainers * rate.rowsPerSecond);
  };

  return {
    observe(state, from, beat, now) {
      forgetOtherWork(state);
      histories.set(from, nextHistory(histories.get(from), beat));
      if (state.directive?.work.kind === 'pass' && searchStepOf(state) !== 'scores') measurePass(state, now);
    },
    read(state) {
      forgetOtherWork(state);
      const members = ofMembers(state);
      return {
        rowsPerSecond: pass.rowsPerSecond,
        computeSecondsPerRow: pass.computeSecondsPerRow,
        stepSeconds: meanStepSeconds(members, state.generation?.number ?? 0, warmupStep(state)),
        secondsInStep: secondsInStep(members),
        limit: limitingResource(members),
        passDoubling: passDoubling(ratesByTrainers, group.trainers),
      };
    },
  };
}
