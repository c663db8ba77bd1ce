// The stored test statistics of one cross-validation fold. They are pooled to compute metrics over all out-of-fold
// predictions.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import { type EvaluationSums, sumsOfAll } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { TestReport } from './report.ts';

export const testedFoldVersion = 1;

export interface TestedFold extends OutputSpec {
  readonly version: typeof testedFoldVersion;
  readonly task: TaskName;
  /** Class names. */
  readonly names: readonly string[];
  readonly sums: EvaluationSums;
}

/** The pooled metrics, in the format of report.json's test section. */
export type PooledTest = Omit<TestReport, 'epoch' | 'badSamples'>;

/** Returns null if the folds' models have incompatible outputs, such as different classes. */
export function poolFolds([first, ...others]: readonly TestedFold[]): PooledTest | null {
  if (!first) return null;
  const { task, names, outputs } = first;
  const isCompatible = (one: TestedFold): boolean =>
    one.outputs === outputs && one.names.join('\n') === names.join('\n');
  if (!others.every(isCompatible)) return null;
  const { evaluation } = objectiveOf(task);
  const sums = sumsOfAll(
    [first, ...others].map((one) => evaluation.atScale?.(one.sums, { from: one.scale, to: first.scale }) ?? one.sums),
  );
  return { ...evaluation.metrics(sums, first), ...evaluation.details(sums, { ...first, ids: [], isPooled: true }) };
}
