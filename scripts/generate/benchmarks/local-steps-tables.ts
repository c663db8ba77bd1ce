// Formats the benchmarks of local steps: the speed on several simulated GPUs, and the test metrics.

import type { MultiGpuResult } from '../../../bench/gpus/multi-gpu.ts';
import { meanOf } from '../../../bench/harness/statistics.ts';
import type { LargeDefaultsResult } from '../../../bench/quality/large-defaults.ts';
import type { LocalStepsResult } from '../../../bench/quality/local-steps.ts';
import { tableOf } from '../markdown-table.ts';
import { versionsOf } from './stored-results.ts';

const milliseconds = (seconds: number): string =>
  `${Number((1000 * seconds).toPrecision(3)).toLocaleString('en-US')} ms`;

export function multiGpuTable(results: readonly MultiGpuResult[]): string {
  const rows = results.flatMap(({ title, gpus, slowdown, one, machine, hosts }) =>
    Object.entries({ 'one machine': machine, 'hosts with TLS': hosts }).flatMap(([placement, run]) => {
      if (!run) return [];
      const ratios = [one.epochSeconds / run.epochSeconds, run.plannedSeconds / run.stepSeconds];
      const job = slowdown === 1 ? title : `${title}, ${slowdown} times slower`;
      const step = (one.stepSeconds / run.stepSeconds).toFixed(2);
      const others = ratios.map((ratio) => (slowdown === 1 ? ratio.toFixed(2) : ''));
      return [[job, milliseconds(one.stepSeconds), gpus, placement, run.localSteps, step, ...others]];
    }),
  );
  const speedups = ['step speedup', 'epoch speedup', 'planned / measured step'];
  return tableOf(['job', 'step on one GPU', 'GPUs', 'placement', '`localSteps`', ...speedups], rows);
}

export function localStepsTable(results: readonly (LocalStepsResult | LargeDefaultsResult)[]): string {
  /** The mean accuracies of several settings, and then their losses. */
  const cells = (...settings: LocalStepsResult['local'][]): string[] => [
    ...settings.map((seeds) => {
      const accuracies = seeds.flatMap(({ accuracy }) => accuracy ?? []);
      return accuracies.length > 0 ? `${(100 * meanOf(accuracies)).toFixed(1)}%` : '';
    }),
    ...settings.map((seeds) => meanOf(seeds.map((seed) => seed.loss)).toFixed(3)),
  ];
  const rows = results
    .filter((result) => 'local' in result)
    .toSorted((a, b) => a.dataset.localeCompare(b.dataset) || a.shards - b.shards)
    .map((one) => [
      one.title,
      one.shards,
      one.steps,
      one.localSteps,
      ...cells([one.frozen], one.everyStep, one.local),
      versionsOf(one),
    ]);
  const largeRows = results
    .filter((result) => 'scaled' in result)
    .toSorted((a, b) => a.title.localeCompare(b.title))
    .map((one) => [
      one.title,
      one.scaled.length,
      one.scaled[0]?.shards ?? 0,
      ...cells(one.base, one.scaled),
      versionsOf(one),
    ]);
  return [
    tableOf(
      [
        'dataset, model',
        'shards',
        'steps',
        '`localSteps`',
        ...['accuracy', 'loss'].flatMap((metric) => [`frozen ${metric}`, 'unfrozen', 'with local steps']),
        'version',
      ],
      rows,
    ),
    tableOf(
      [
        'large dataset, job',
        'seeds',
        'shards',
        ...['accuracy', 'loss'].flatMap((metric) => [`baseline ${metric}`, 'default settings']),
        'version',
      ],
      largeRows,
    ),
  ].join('\n');
}
