// 95 % confidence intervals of test metrics. They describe the sampling of the test set, not the variation between
// training seeds. Deterministic, and independent of the task.

import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import { type EvaluationSums, sumsOfAll } from '../evaluation/evaluation-sums.ts';
import type { Interval, Uncertainty } from '../evaluation/test-details.ts';
import { jackknifeUnitsMax } from './jackknife.ts';
import type { Metric, Objective } from './objective.ts';

const z = 1.959964;

/**
 * Uses Wilson's interval for a proportion of the samples, and otherwise the delete-a-group jackknife (Kott, 2001).
 * Returns undefined if the sums have no jackknife groups to use.
 */
export function uncertaintyOf(
  { evaluation, metrics: rules }: Objective,
  sums: EvaluationSums,
  model: OutputSpec,
): Uncertainty | undefined {
  const { proportion } = evaluation;
  if (sums.count === 0) return undefined;
  const metrics = evaluation.metrics(sums, model);
  if (proportion !== undefined) {
    const intervals = { [proportion]: wilsonInterval(metrics[proportion] as number, metrics.count) };
    return { level: 0.95, method: 'wilson', units: metrics.count, intervals };
  }
  if (!sums.jackknife) return undefined;
  const { groups, units: listed } = sums.jackknife;
  const units = Math.min(listed, metrics.count);
  if (groups.length < 2) return { level: 0.95, method: 'jackknife', units, intervals: {} };
  const replicates = groups.map((_, omitted) => evaluation.metrics(sumsOfAll(groups.toSpliced(omitted, 1)), model));
  const intervals = Object.entries(rules).flatMap(([name, rule]) => {
    const variance =
      jackknifeVariance(replicates.map((one) => one[name] as number)) * Math.min(1, jackknifeUnitsMax / listed);
    const interval = intervalOf(
      rule,
      metrics[name] as number,
      studentT(groups.length - 1) * Math.sqrt(variance),
      units,
    );
    return interval.every(Number.isFinite) ? [[name, interval] as const] : [];
  });
  return { level: 0.95, method: 'jackknife', units, intervals: Object.fromEntries(intervals) };
}

function jackknifeVariance(replicates: readonly number[]): number {
  const { length } = replicates;
  const mean = replicates.reduce((sum, one) => sum + one, 0) / length;
  return (replicates.reduce((sum, one) => sum + (one - mean) ** 2, 0) * (length - 1)) / length;
}

/** Converts `value` ± `margin` to an interval within the metric's range. */
function intervalOf({ better, mayBeNegative }: Metric, value: number, margin: number, units: number): Interval {
  if (better === 'less') return logInterval(value, margin);
  if (mayBeNegative) {
    const [low, high] = logInterval(1 - value, margin);
    return [1 - high, 1 - low];
  }
  const effectiveCount = (z / margin) ** 2 * value * (1 - value);
  const [low, high] = effectiveCount > 0 ? wilsonInterval(value, effectiveCount) : [value, value];
  // Samples that all score alike have no variance, yet this share of the population may score entirely differently.
  const [, unseen] = wilsonInterval(0, units);
  return [Math.min(low, value * (1 - unseen)), Math.max(high, value + (1 - value) * unseen)];
}

function logInterval(value: number, margin: number): Interval {
  const factor = value > 0 ? Math.exp(margin / value) : 1;
  return [value / factor, value * factor];
}

/** Wilson's interval (1927) of a proportion of `count` samples, without continuity correction. */
export function wilsonInterval(share: number, count: number): Interval {
  const middle = share + (z * z) / (2 * count);
  const half = z * Math.sqrt((share * (1 - share)) / count + (z * z) / (4 * count * count));
  const scale = 1 + (z * z) / count;
  return [share === 0 ? 0 : (middle - half) / scale, share === 1 ? 1 : (middle + half) / scale];
}

/** Two-sided 5% critical values of Student's t, starting at one degree of freedom. */
const criticalValues = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262];

export function studentT(degreesOfFreedom: number): number {
  // Beyond the table, this formula is less than 0.01 off.
  return criticalValues[degreesOfFreedom - 1] ?? 1.96 + 2.65 / degreesOfFreedom;
}
