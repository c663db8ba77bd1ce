// A sweep's trials and their ranking. With successive halving (ASHA; Li et al., MLSys 2020), only the best trials of
// each rung are promoted. Pure.

import type { MetricValues } from '@thaw/results/metric-text.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import type { Settings, SweepSpec } from './schema.ts';
import { trialCount } from './suggest.ts';

/** A trial's best validation metrics at the time of a comparison. */
export interface Standing {
  /** Epochs that were trained, counted from the first stage that trials do not share. */
  readonly epochs: number;
  /** The value of the sweep's metric. */
  readonly value: number;
  /** The loss of the same epoch, used to break ties. */
  readonly loss: number;
}

export interface Trial {
  /** Number of the trial, from 1. */
  readonly number: number;
  readonly settings: Settings;
  /** Each value's relative position in its range, from 0 to 1, for adaptive search. */
  readonly places: Readonly<Record<string, number>>;
  /** `impossible`: the combination of values is not a valid job. Such a trial never runs and is not a failure. */
  readonly state: 'running' | 'paused' | 'trained' | 'failed' | 'impossible';
  /** One entry per rung that the trial reached, plus one when it finishes. */
  readonly standings: readonly Standing[];
  /** Why the trial failed or is impossible. */
  readonly failure?: string;
  /** Test metrics, if every trial is tested. */
  readonly test?: MetricValues;
  /** Seconds that the trial's runs took. */
  readonly seconds: number;
}

export interface SweepRules {
  readonly trials: number;
  /** Epochs at which trials pause to be compared, in rising order; none where every trial is trained to its end. */
  readonly rungs: readonly number[];
  /** Reduction factor: one in this many trials is promoted. */
  readonly factor: number;
  readonly isLessBetter: boolean;
  readonly failuresMax: number;
  /** Whether every trial is tested, and not the best one alone. */
  readonly testAll: boolean;
}

/** The rules of a sweep, given its trials' maximum epochs and the metric that compares them. */
export function rulesOf(
  spec: SweepSpec,
  { epochs, metric }: { readonly epochs: number; readonly metric: string },
): SweepRules {
  const trials = trialCount(spec);
  const { halving, failuresMax, testAll = false } = spec;
  const rungs = rungsOf(halving, { epochs, trials });
  return { trials, failuresMax, testAll, factor: halving?.factor ?? 1, rungs, isLessBetter: isLowerBetter(metric) };
}

/** Chooses rungs so that only the last few trials train for all `epochs`. */
export function rungsOf(
  halving: SweepSpec['halving'],
  { epochs, trials }: { epochs: number; trials: number },
): number[] {
  if (!halving) return [];
  const { factor } = halving;
  const levels = Math.floor(Math.log(Math.max(1, Math.min(trials, epochs))) / Math.log(factor) + 1e-9);
  const first = halving.epochs ?? Math.max(1, Math.floor(epochs / factor ** levels));
  const rungs: number[] = [];
  for (let rung = first; rung < epochs; rung *= factor) rungs.push(rung);
  return rungs;
}

/** Orders two standings, the better one first. */
export function compareStandings(a: Standing, b: Standing, isLessBetter: boolean): number {
  const better = isLessBetter ? a.value - b.value : b.value - a.value;
  return better || a.loss - b.loss;
}

/** The next paused trial to promote. Lower rungs come first, so that a rung is complete before it is compared. */
export function promoted(trials: readonly Trial[], { rungs, factor, isLessBetter }: SweepRules): Trial | undefined {
  for (const rung of rungs.keys()) {
    const contenders = trials
      .flatMap((trial) => {
        // A trial that finished before the rung competes with its final metrics.
        const standing = trial.standings[rung] ?? (trial.state === 'trained' ? trial.standings.at(-1) : undefined);
        return standing && trial.state !== 'failed' ? [{ trial, standing }] : [];
      })
      .toSorted((a, b) => compareStandings(a.standing, b.standing, isLessBetter) || a.trial.number - b.trial.number);
    const best = contenders.slice(0, Math.floor(contenders.length / factor));
    const next = best.find(({ trial }) => trial.state === 'paused' && trial.standings.length === rung + 1);
    if (next) return next.trial;
  }
  return undefined;
}

/** Sorts evaluated trials best first: finished trials, then by rungs reached, then by their latest metrics. */
export function ranked(trials: readonly Trial[], { isLessBetter }: Pick<SweepRules, 'isLessBetter'>): readonly Trial[] {
  const hasEnded = ({ state }: Trial): number => (state === 'trained' ? 1 : 0);
  return trials
    .filter(({ standings }) => standings.length > 0)
    .toSorted((a, b) => {
      const [standingA, standingB] = [a.standings.at(-1) as Standing, b.standings.at(-1) as Standing];
      const further = hasEnded(b) - hasEnded(a) || (hasEnded(a) ? 0 : b.standings.length - a.standings.length);
      return further || compareStandings(standingA, standingB, isLessBetter) || a.number - b.number;
    });
}
