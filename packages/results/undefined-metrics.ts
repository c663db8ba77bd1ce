// Marks undefined test metrics as NaN for display. Reports and events store 0 or the chance level instead, so that
// programs can compare them.

import type { TestDetails } from '@thaw/tasks/evaluation/test-details.ts';
import { namedMetricsIn } from './metric-text.ts';

/** Sets all metrics to NaN if the test set was empty, and the AUC if it had fewer than two classes. */
export function definedTest<T extends { readonly count: number } & Pick<TestDetails, 'perClass'>>(test: T): T {
  if (test.count === 0) {
    return { ...test, ...Object.fromEntries(namedMetricsIn(test).map(({ name }) => [name, Number.NaN])) };
  }
  const classes = test.perClass?.filter(({ support }) => support > 0).length ?? 2;
  return classes > 1 ? test : { ...test, auc: Number.NaN };
}

/** Replaces the metrics of a test whose `count` is 0. */
export const notTestedText = 'not tested, because every test sample is unreadable or a near-duplicate';
