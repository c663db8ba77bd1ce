// Formats the benchmarks of local steps: the speed on several simulated GPUs, and the test metrics.

import type { MultiGpuResult } from '../../../bench/gpus/multi-gpu.ts';
import { meanOf } from '../../../bench/harness/statistics.ts';
import type { LargeDefaultsResult } from '../../../bench/quality/large-defaults.ts';
import type { LocalStepsResult } from '../../../bench/quality/local-steps.ts';
import { tableOf } from '../markdown-table.ts';

const milliseconds = (seconds: number): string =>
  `${Number((1000 * seconds).toPrecision(3)).toLocaleString('en-US')} ms`;

export function multiGpuTable(results: readonly MultiGpuResult[]): string {
  const rows = results.map(({ title, gpus, slowdown, one, machine, hosts }) => {
    const speedup = (several: MultiGpuResult['one'] | undefined): string => {
      if (!several) return '';
      const [step, epoch] = [one.stepSeconds / several.stepSeconds, one.epochSeconds / several.epochSeconds];
      return `${step.toFixed(2)}${slowdown === 1 ? `; ${epoch.toFixed(2)}` : ''} (${several.localSteps})`;
    };
    const planned = [one, machine, hosts].flatMap((run) => (run ? [run.plannedSeconds / run.stepSeconds] : []));
    return [
      slowdown === 1 ? title : `${title}, ${slowdown} times slower`,
      gpus,
      milliseconds(one.stepSeconds),
      speedup(machine),
      speedup(hosts),
      slowdown === 1 ? `${Math.min(...planned).toFixed(2)} to ${Math.max(...planned).toFixed(2)}` : '',
    ];
  });
  const header = ['job', 'GPUs', 'step on one GPU', 'in one machine', 'on hosts with TLS', 'planned / measured step'];
  return tableOf(header, rows);
}

export function localStepsTable(results: readonly (LocalStepsResult | LargeDefaultsResult)[]): string {
  const cell = (seeds: LocalStepsResult['local']): string => {
    const accuracies = seeds.flatMap(({ accuracy }) => accuracy ?? []);
    const loss = meanOf(seeds.map((seed) => seed.loss)).toFixed(3);
    return accuracies.length > 0 ? `${(100 * meanOf(accuracies)).toFixed(1)}%, ${loss}` : loss;
  };
  const rows = results
    .filter((result) => 'local' in result)
    .toSorted((a, b) => a.dataset.localeCompare(b.dataset) || a.shards - b.shards)
    .map(({ title, shards, steps, localSteps, frozen, everyStep, local }) => [
      title,
      shards,
      steps,
      localSteps,
      cell([frozen]),
      cell(everyStep),
      cell(local),
    ]);
  const outcome = (seeds: LargeDefaultsResult['base']): string =>
    `${cell(seeds)} (${meanOf(seeds.map(({ epochs }) => epochs)).toFixed(0)} epochs)`;
  const largeRows = results
    .filter((result) => 'scaled' in result)
    .toSorted((a, b) => a.title.localeCompare(b.title))
    .map(({ title, base, scaled }) => [title, scaled.length, scaled[0]?.shards ?? 0, outcome(scaled), outcome(base)]);
  return [
    tableOf(['dataset, model', 'shards', 'steps', '`localSteps`', 'frozen', 'without', 'with local steps'], rows),
    tableOf(['large dataset, job', 'seeds', 'shards', 'default settings', '8 shards, no local steps'], largeRows),
  ].join('\n');
}
