// Decides whether the model of a run replaces the one that its job serves, and says why. Pure.

import type { Metrics } from '../results/figures.ts';
import { isLess, mainFigure, metricText, metricTitle } from '../results/metric-text.ts';
import { compareStandings } from '../sweep/compare-trials.ts';

/** What a run of a job that repeats knows before it begins. */
export interface RepeatPlan {
  readonly serve: 'ifBetter' | 'always';
  /** The metric that the job is judged by. Where it is the loss, the main metric of the task decides first. */
  readonly metric: string;
  /** The run that was served when this one began; absent for the first one. */
  readonly served?: ServedRun;
}

export interface ServedRun {
  readonly run: string;
  /** Why its model cannot be tested in this run, in words; absent where it is. */
  readonly unlike?: string;
  /** From which probability on its labels count; absent for tasks without thresholds. */
  readonly thresholds?: readonly number[];
}

export interface Serving {
  /** Whether this run's model is served from now on. */
  readonly isServed: boolean;
  /** Why, in a sentence with the figures. */
  readonly reason: string;
  /** The run that was served before, and the figures of its model on this run's test set, if it could be tested. */
  readonly before?: { readonly run: string; readonly test?: Metrics };
}

/** `test` and `servedTest`: the figures of this run's model and of the served one, on the same samples. */
export function judgeRun({ serve, metric, served }: RepeatPlan, test: Metrics, servedTest?: Metrics): Serving {
  if (!served) return { isServed: true, reason: 'it is the first model of this job' };
  const { run, unlike = 'it was not tested' } = served;
  const isForced = serve === 'always';
  if (!servedTest) {
    const next = isForced ? 'repeat.serve is always' : 'with repeat.serve: always the next run replaces it';
    return { isServed: isForced, reason: `${run} cannot be compared, because ${unlike}; ${next}`, before: { run } };
  }
  const main = mainFigure(test, metric)?.name ?? 'loss';
  const standing = (of: Metrics) => ({ epochs: 0, value: of[main] ?? Number.NaN, loss: of.loss });
  const isBetter = compareStandings(standing(test), standing(servedTest), isLess(main)) < 0;
  // The loss decides between equal figures.
  const shown = test[main] === servedTest[main] && main !== 'loss' ? [main, 'loss'] : [main];
  const figures = shown.map((name) => {
    const [own, other] = [test, servedTest].map((of) => metricText(name, of[name] ?? Number.NaN));
    return `${metricTitle(name)} ${own} against ${other}`;
  });
  const compared = `${isBetter ? 'better' : 'no better'} than ${run} on the same test set: ${figures.join(', ')}`;
  return {
    isServed: isBetter || isForced,
    reason: isBetter || !isForced ? compared : `${compared}; repeat.serve is always`,
    before: { run, test: servedTest },
  };
}

/** The decision for people: "served: better than …". */
export function servingText({ isServed, reason }: Pick<Serving, 'isServed' | 'reason'>): string {
  return `${isServed ? 'served' : 'not served'}: ${reason}`;
}
