// Feature cache statistics, summed over members and directives. Only the report uses them. No decision may depend on
// them, because timings and cache contents differ between runs.

import type { FeatureChoice__Output } from '@thaw/proto/gen/thaw/v1/FeatureChoice.ts';
import type { FeatureWork__Output } from '@thaw/proto/gen/thaw/v1/FeatureWork.ts';
import type { FeatureCacheReport, LevelChoice } from '@thaw/results/report.ts';

export const noFeatureGain: FeatureCacheReport = {
  computed: 0,
  read: 0,
  fromMemory: 0,
  fromDisk: 0,
  misses: 0,
  corrupt: 0,
  memoryBytes: 0,
  writtenBytes: 0,
  savedSeconds: 0,
  proved: 0,
  choices: [],
};

/** Adds the work of one directive. `works`: one entry for each member. */
export function addFeatureWork(gain: FeatureCacheReport, works: readonly FeatureWork__Output[]): FeatureCacheReport {
  const sum = (field: Exclude<keyof FeatureWork__Output, 'choices'>): number =>
    works.reduce((total, work) => total + Number(work[field]), 0);
  return {
    computed: gain.computed + sum('computed'),
    read: gain.read + sum('read'),
    fromMemory: gain.fromMemory + sum('memoryHits'),
    fromDisk: gain.fromDisk + sum('diskHits'),
    misses: gain.misses + sum('misses'),
    corrupt: gain.corrupt + sum('corrupt'),
    memoryBytes: Math.max(gain.memoryBytes, sum('memoryBytes')),
    writtenBytes: gain.writtenBytes + sum('writtenBytes'),
    savedSeconds: gain.savedSeconds + sum('savedSeconds'),
    proved: gain.proved + sum('verified'),
    choices: works.flatMap(({ choices }) => choices).reduce(withChoice, gain.choices),
  };
}

/**
 * Records a choice between reading and recomputing features. Choices merge into at most three entries per cache
 * boundary.
 */
function withChoice(choices: readonly LevelChoice[], reported: FeatureChoice__Output): readonly LevelChoice[] {
  const { level, otherBits, readSeconds, computeSeconds } = reported;
  const chosen = reported.otherBits ? 'compute' : 'read';
  const isSameLevel = (one: LevelChoice): boolean =>
    one.level === level && one.chosen === chosen && one.otherBits === otherBits;
  const before = choices.find(isSameLevel);
  if (!before) return [...choices, { level, chosen, otherBits, times: 1, readSeconds, computeSeconds }];
  const times = before.times + 1;
  const mean = (then: number, now: number): number => then + (now - then) / times;
  const merged = {
    ...before,
    times,
    readSeconds: mean(before.readSeconds, readSeconds),
    computeSeconds: mean(before.computeSeconds, computeSeconds),
  };
  return choices.map((one) => (isSameLevel(one) ? merged : one));
}
