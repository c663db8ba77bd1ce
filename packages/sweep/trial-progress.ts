// Finds a paused or finished trial's best epoch. Pure; used both for event logs and for a running coordinator.

import type { ValidatedEpoch } from '@thaw/results/run-summary.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { compareStandings, type Standing } from './compare-trials.ts';

export interface TrialProgress {
  /** The best epoch's score in the unshared stages (only the last stage once trained); null before any validation. */
  readonly standing: Standing | null;
  /** Whether every stage is trained. */
  readonly isTrained: boolean;
}

export interface TrialSoFar {
  /** Epochs of the stages that trials do not share. */
  readonly judged: readonly ValidatedEpoch[];
  /** Number of epochs that are done in these stages. */
  readonly epochs: number;
  readonly isTrained: boolean;
  /** The validation metric that compares trials. */
  readonly metric: string;
}

export function progressOf({ judged, epochs, isTrained, metric }: TrialSoFar): TrialProgress {
  // The result of a whole job is the best epoch of its last stage.
  const last = Math.max(...judged.map(({ stage }) => stage));
  const deciding = isTrained ? judged.filter(({ stage }) => stage === last) : judged;
  const [best] = deciding
    .flatMap(({ validation }) => {
      const metrics: Readonly<Record<string, unknown>> = { ...validation };
      const [value, loss] = [metrics[metric], metrics.loss];
      return typeof value === 'number' && typeof loss === 'number' ? [{ epochs, value, loss }] : [];
    })
    .toSorted((a, b) => compareStandings(a, b, isLowerBetter(metric)));
  return { standing: best ?? null, isTrained };
}
