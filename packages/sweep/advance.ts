// The sweep scheduler, for local and cluster sweeps: decides from the trials' state what each does next. The caller
// stores the trials and runs the requested ones as processes or cluster jobs. Pure.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { promoted, ranked, rulesOf, type SweepRules, type Trial } from './compare-trials.ts';
import type { SweepShape } from './cost.ts';
import { type ParsedSweep, trialName } from './parse-sweep.ts';
import { suggest } from './suggest.ts';
import type { TrialProgress } from './trial-progress.ts';

/** A parsed sweep with its derived structure and rules. */
export interface SweepPlan {
  readonly parsed: ParsedSweep;
  readonly shape: SweepShape;
  readonly rules: SweepRules;
}

/** A sweep's progress. */
export interface SweepState {
  readonly trials: readonly Trial[];
  /** Number of the best trial, once nothing is left to compare: it is tested and exported. */
  readonly winner: number | null;
  /** Why the sweep stopped without a winner. */
  readonly failure: string | null;
}

/** The scheduler inputs that change while a sweep runs. */
export interface SchedulerInput {
  /** Maximum number of concurrent trials. */
  readonly atOnce: number;
  /** Seconds for which the sweep has trained so far. */
  readonly seconds: number;
}

export function sweepPlan(parsed: ParsedSweep, shape: SweepShape): SweepPlan {
  return { parsed, shape, rules: rulesOf(parsed.sweep.spec, shape) };
}

/**
 * Starts and resumes trials while there is capacity. Unlike in ASHA, new trials come first, because their number is
 * known.
 */
export function advance(plan: SweepPlan, trials: readonly Trial[], input: SchedulerInput): SweepState {
  const { rules, parsed } = plan;
  const inState = (wanted: Trial['state']): Trial[] => trials.filter(({ state }) => state === wanted);
  const resume = (trial: Trial): SweepState => advance(plan, withTrial(trials, { ...trial, state: 'running' }), input);
  const waiting: SweepState = { trials, winner: null, failure: null };

  const failed = inState('failed');
  if (failed.length > rules.failuresMax) return { ...waiting, failure: failureText(failed) };
  const running = inState('running').length;
  if (running >= input.atOnce) return waiting;
  const isTimeUp = input.seconds > 60 * (parsed.sweep.spec.minutes ?? Number.POSITIVE_INFINITY);
  const isAnyLeft = trials.length < rules.trials;
  if (isAnyLeft && (!isTimeUp || trials.length === 0)) return advance(plan, [...trials, newTrial(plan, trials)], input);
  const next = isTimeUp ? undefined : promoted(trials, rules);
  if (next) return resume(next);
  if (running > 0) return waiting;
  const [best] = ranked(inState('trained'), rules);
  if (best) return { ...waiting, winner: best.number };
  const [furthest] = ranked(inState('paused'), rules);
  return furthest ? resume(furthest) : { ...waiting, failure: failureText([...failed, ...inState('impossible')]) };
}

function failureText(failed: readonly Trial[]): string {
  const errors = failed.map(({ number, failure }) => `trial ${number}: ${failure}`);
  return `${plural(failed.length, 'trial')} failed; the first error was\n${errors[0]}`;
}

/** Replaces the trial that has the same number. */
export function withTrial(trials: readonly Trial[], trial: Trial): readonly Trial[] {
  return trials.map((one) => (one.number === trial.number ? trial : one));
}

function newTrial({ parsed, shape, rules }: SweepPlan, trials: readonly Trial[]): Trial {
  const seen = trials.map(({ settings }) => settings);
  const observations = ranked(trials, rules).map(({ places }, rank) => ({ places, rank }));
  const suggestion = suggest(parsed.sweep.spec, { number: trials.length, order: shape.order, seen }, observations);
  return validateTrial(parsed, {
    number: trials.length + 1,
    ...suggestion,
    state: 'running',
    standings: [],
    seconds: 0,
  });
}

/**
 * Marks a trial impossible if its values are not a valid job. Each value was validated individually, but not every
 * combination.
 */
export function validateTrial(parsed: ParsedSweep, trial: Trial): Trial {
  try {
    parsed.trialJob(trialName(parsed.sweep, trial.number), trial.settings);
    return trial;
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    return { ...trial, state: 'impossible', failure: `[${code}] ${message}` };
  }
}

/** A run that should be in progress. */
export interface WantedRun {
  readonly trial: Trial;
  /**
   * The point at which the trial pauses for comparison. Null if it runs through test and export, as the winner does, or
   * every trial with `testAll`.
   */
  readonly pause: PausePoint | null;
}

export function wantedRuns(plan: SweepPlan, { trials, winner }: Omit<SweepState, 'failure'>): readonly WantedRun[] {
  if (winner !== null) return trials.filter(({ number }) => number === winner).map((trial) => ({ trial, pause: null }));
  const pauseOf = (trial: Trial): PausePoint | null => (plan.rules.testAll ? null : nextPause(plan, trial));
  return trials.filter(({ state }) => state === 'running').map((trial) => ({ trial, pause: pauseOf(trial) }));
}

/** Larger than any number of epochs, so the trial pauses only when training is complete. */
export const unlimitedEpochs = 1_000_000_000;

/** Returns the trial's next pause point: its next rung, or the end of training. */
export function nextPause({ shape, rules }: SweepPlan, { standings }: Trial): PausePoint {
  return { stage: shape.sharedStages, epochs: rules.rungs[standings.length] ?? unlimitedEpochs };
}

/** Updates a trial after its run has paused, finished or failed. */
export function afterRun(
  trial: Trial,
  found: (TrialProgress & Pick<Trial, 'test'>) | { readonly failure: string },
): Trial {
  if ('failure' in found) return { ...trial, state: 'failed', failure: found.failure };
  const { standing, isTrained, test } = found;
  if (!standing) return { ...trial, state: 'failed', failure: 'the trial has no validation metrics' };
  const state = isTrained ? 'trained' : 'paused';
  return { ...trial, standings: [...trial.standings, standing], state, ...(test && { test }) };
}
