// Per-run data for the comparison page, and the computation of hyperparameter importance.

import { groupBy } from '@thaw/common/data/group-by.ts';
import type { MetricValues } from '@thaw/results/metric-text.ts';
import type { Settings } from '@thaw/sweep/schema.ts';
import { settingText } from '@thaw/sweep/settings-text.ts';

export interface ComparedRun {
  readonly name: string;
  /** Short description of the run's state. */
  readonly state: string;
  /** The fields in which the runs differ, each with this run's value. */
  readonly settings: Settings;
  /** Best value of the comparison metric, or null if there is none. */
  readonly value: number | null;
  /** A sweep trial's metric at its first comparison with the other trials. Null before that, and for ordinary runs. */
  readonly early: number | null;
  /** Test metrics, if every run is tested. */
  readonly test?: MetricValues | undefined;
  readonly epochs: number;
  readonly seconds: number;
  /** The metric per epoch. Epochs count from 1. */
  readonly curve: readonly { readonly x: number; readonly y: number }[];
  /** Link to the run's report, relative to the page; null if there is none. */
  readonly report: string | null;
}

export interface Influence {
  readonly field: string;
  /** Fraction of the variance between runs that this setting explains, from 0 to 1. */
  readonly share: number;
}

const groupsMax = 4;

/**
 * Ranks settings by importance (eta squared): the variance between groups of runs with the same value, divided by the
 * total variance. Continuous values are binned into quartiles.
 */
export function influences(runs: readonly ComparedRun[]): readonly Influence[] {
  const scored = runs.flatMap(({ settings, early, value }) => {
    const result = early ?? value;
    return result === null ? [] : [{ settings, result }];
  });
  const fields = Object.keys(runs[0]?.settings ?? {});
  const mean = meanOf(scored.map(({ result }) => result));
  const total = scored.reduce((sum, { result }) => sum + (result - mean) ** 2, 0);
  return fields
    .map((field) => {
      const groups = groupBy(scored, groupOf(field, scored));
      const between = [...groups.values()].reduce(
        (sum, group) => sum + group.length * (meanOf(group.map(({ result }) => result)) - mean) ** 2,
        0,
      );
      return { field, share: total === 0 ? 0 : between / total };
    })
    .toSorted((a, b) => b.share - a.share);
}

interface ScoredRun {
  readonly settings: Settings;
  readonly result: number;
}

/** Returns a mapping from a run to its group: its value of `field`, or the quartile if the field is continuous. */
function groupOf(field: string, scored: readonly ScoredRun[]): (one: ScoredRun) => string {
  const values = new Set(scored.map(({ settings }) => settingText(settings[field])));
  const sorted = scored.map(({ settings }) => Number(settings[field])).toSorted((a, b) => a - b);
  if (values.size <= groupsMax * 2 || sorted.some(Number.isNaN)) return ({ settings }) => settingText(settings[field]);
  return ({ settings }) =>
    String(Math.floor((groupsMax * sorted.indexOf(Number(settings[field]))) / Math.max(1, sorted.length)));
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
}
