// What a page about several runs knows of each of them, and which settings made the difference.

import type { Figures } from '@thaw/common/results/metric-text.ts';
import type { Settings } from '@thaw/common/sweep/schema.ts';
import { settingText } from '@thaw/common/sweep/settings-text.ts';

export interface ComparedRun {
  readonly name: string;
  /** How far the run is, or how it ended, in a word or two. */
  readonly state: string;
  /** The fields in which the runs differ, each with this run's value. */
  readonly settings: Settings;
  /** The figure that runs are compared by, at its best; null for a run without one. */
  readonly value: number | null;
  /** The same after as many epochs as all runs have; null where there is no such moment. */
  readonly early: number | null;
  /** What its test has shown, where every run is tested. */
  readonly test?: Figures | undefined;
  readonly epochs: number;
  readonly seconds: number;
  /** The figure of every epoch; epochs count from 1. */
  readonly curve: readonly { readonly x: number; readonly y: number }[];
  /** The run's own report, as a link from the page; null where there is none. */
  readonly report: string | null;
}

export interface Influence {
  readonly field: string;
  /** Part of the differences between runs that goes with this setting, from 0 to 1. */
  readonly share: number;
}

const groupsMax = 4;

/**
 * How much each setting has to do with how well runs did, the most influential first: the variance between the means of
 * runs with the same value, of all variance. Numbers of a range are put into four groups of the same size.
 */
export function influences(runs: readonly ComparedRun[]): readonly Influence[] {
  const judged = runs.flatMap(({ settings, early, value }) => {
    const result = early ?? value;
    return result === null ? [] : [{ settings, result }];
  });
  const fields = Object.keys(runs[0]?.settings ?? {});
  const mean = meanOf(judged.map(({ result }) => result));
  const total = judged.reduce((sum, { result }) => sum + (result - mean) ** 2, 0);
  return fields
    .map((field) => {
      const groups = grouped(judged, groupOf(field, judged));
      const between = [...groups.values()].reduce(
        (sum, group) => sum + group.length * (meanOf(group.map(({ result }) => result)) - mean) ** 2,
        0,
      );
      return { field, share: total === 0 ? 0 : between / total };
    })
    .toSorted((a, b) => b.share - a.share);
}

interface Judged {
  readonly settings: Settings;
  readonly result: number;
}

function groupOf(field: string, judged: readonly Judged[]): (one: Judged) => string {
  const values = new Set(judged.map(({ settings }) => settingText(settings[field])));
  const sorted = judged.map(({ settings }) => Number(settings[field])).toSorted((a, b) => a - b);
  if (values.size <= groupsMax * 2 || sorted.some(Number.isNaN)) return ({ settings }) => settingText(settings[field]);
  return ({ settings }) =>
    String(Math.floor((groupsMax * sorted.indexOf(Number(settings[field]))) / Math.max(1, sorted.length)));
}

function grouped<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item)) ?? [];
    groups.set(keyOf(item), [...group, item]);
  }
  return groups;
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
}
