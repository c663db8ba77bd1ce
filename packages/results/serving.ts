// Decides whether a run's model replaces the served model, and explains the decision. Pure.

import type { RepeatPlan } from '@thaw/job/job-plan.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { mainMetric, metricText, metricTitle } from './metric-text.ts';
import type { Serving } from './report.ts';

/**
 * Decides whether to serve this run's model. `test` and `servedTest` are the metrics of that model and of the currently
 * served one, on the same samples.
 */
export function decideServing({ serve, metric, served }: RepeatPlan, test: Metrics, servedTest?: Metrics): Serving {
  if (!served) return { isServed: true, reason: 'it is the first model of this job' };
  const { run, unlike = 'it was not tested' } = served;
  const isForced = serve === 'always';
  if (!servedTest) {
    const next = isForced ? 'repeat.serve is always' : 'set repeat.serve: always to replace it with the next run';
    return { isServed: isForced, reason: `${run} cannot be compared, because ${unlike}; ${next}`, before: { run } };
  }
  const main = mainMetric(test, metric)?.name ?? 'loss';
  const increase = (test[main] ?? Number.NaN) - (servedTest[main] ?? Number.NaN);
  const gain = isLowerBetter(main) ? -increase : increase;
  // The loss breaks ties.
  const isBetter = (gain || servedTest.loss - test.loss) > 0;
  const shown = test[main] === servedTest[main] && main !== 'loss' ? [main, 'loss'] : [main];
  const comparisons = shown.map((name) => {
    const [newText, servedText] = [test, servedTest].map((of) => metricText(name, of[name] ?? Number.NaN));
    return `${metricTitle(name)} ${newText} vs. ${servedText}`;
  });
  const compared = `${isBetter ? 'better' : 'no better'} than ${run} on the same test set: ${comparisons.join(', ')}`;
  return {
    isServed: isBetter || isForced,
    reason: isBetter || !isForced ? compared : `${compared}; repeat.serve is always`,
    before: { run, test: servedTest },
  };
}

/** Formats the decision: "served: better than …". */
export function servingText({ isServed, reason }: Pick<Serving, 'isServed' | 'reason'>): string {
  return `${isServed ? 'served' : 'not served'}: ${reason}`;
}
