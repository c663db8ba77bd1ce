// Formats the benchmarks of local steps: the speed on several simulated GPUs, and the test metrics.

import type { MultiGpuResult } from '../../../bench/gpus/multi-gpu.ts';
import { meanOf } from '../../../bench/harness/statistics.ts';
import type { LargeDefaultsResult } from '../../../bench/quality/large-defaults.ts';
import type { LocalStepsResult } from '../../../bench/quality/local-steps.ts';
import { tableOf } from '../markdown-table.ts';
import { twoDecimals } from './cells.ts';

const milliseconds = (seconds: number): string =>
  `${Number((1000 * seconds).toPrecision(3)).toLocaleString('en-US')} ms`;

export function multiGpuTable(results: readonly MultiGpuResult[]): string {
  const rows = results.map(({ title, gpus, slowdown, one, machine, hosts }) => [
    slowdown === 1 ? title : `${title}, ${slowdown} times slower`,
    milliseconds(one.stepSeconds),
    gpus,
    ...[machine, hosts].map((run) => (run ? twoDecimals(one.stepSeconds / run.stepSeconds) : '')),
    hosts && slowdown === 1 ? twoDecimals(hosts.plannedSeconds / hosts.stepSeconds) : '',
  ]);
  const speedups = ['speedup in one machine', 'on hosts with TLS', 'planned / measured there'];
  return tableOf(['job', 'step on one GPU', 'GPUs', ...speedups], rows);
}

/** Compares each job without local steps and with them. */
export function localStepsTable(results: readonly (LocalStepsResult | LargeDefaultsResult)[]): string {
  const scores = (seeds: LocalStepsResult['local']): string => {
    const accuracies = seeds.flatMap(({ accuracy }) => accuracy ?? []);
    const loss = meanOf(seeds.map((seed) => seed.loss)).toFixed(3);
    return accuracies.length > 0 ? `${(100 * meanOf(accuracies)).toFixed(1)}% (${loss})` : `(${loss})`;
  };
  const rows = results
    .toSorted((a, b) => a.title.localeCompare(b.title))
    .map((one) =>
      'scaled' in one
        ? [one.title, one.scaled[0]?.shards ?? 0, scores(one.base), scores(one.scaled)]
        : [one.title, one.shards, scores(one.everyStep), scores(one.local)],
    );
  return tableOf(['job', 'shards', 'baseline', "Thaw's settings"], rows);
}
