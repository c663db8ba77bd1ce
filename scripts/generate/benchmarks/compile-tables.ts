// Formats the benchmarks of the compiled step.

import { compileModeNames } from '@thaw/job/compilation.ts';
import type { CompiledHostsResult } from '../../../bench/compile/compiled-hosts.ts';
import type { PrecisionResult } from '../../../bench/compile/precision.ts';
import type { RooflineResult } from '../../../bench/compile/roofline.ts';
import { meanOf } from '../../../bench/harness/statistics.ts';
import { tableOf } from '../markdown-table.ts';
import { grouped, percent, twoDecimals } from './cells.ts';

export function rooflineTable(results: readonly RooflineResult[]): string {
  const sorted = results.toSorted(
    (a, b) => a.model.localeCompare(b.model) || b.step.milliseconds - a.step.milliseconds,
  );
  const rows = sorted.map(({ model, method, frozen, step, mfu }) => [
    model,
    method === 'torch' ? 'eager PyTorch' : compileModeNames[method],
    step.milliseconds.toPrecision(3),
    percent(mfu),
    grouped(step.kernels),
    frozen.milliseconds.toPrecision(3),
  ]);
  return tableOf(
    ['model', 'method', 'step, ms per sample', 'MFU', 'kernels per step', 'frozen pass, ms per sample'],
    rows,
  );
}

export function precisionTable(results: readonly PrecisionResult[]): string {
  const row = (title: string, side: 'thaw' | 'torch' | 'float32') => [
    title,
    ...(['loss', 'gradient'] as const).map((of) => meanOf(results.map((one) => one[side][of])).toPrecision(2)),
  ];
  return tableOf(
    [`relative error, mean of ${results.length} batches`, 'loss', "adapters' gradient"],
    [
      row('Thaw, bfloat16 vs. float32', 'thaw'),
      row('PyTorch, autocast vs. float32', 'torch'),
      row('Thaw vs. PyTorch, both float32', 'float32'),
    ],
  );
}

export function compiledHostsTable(results: readonly CompiledHostsResult[]): string {
  const rows = results.map(({ hosts, slowdown, stepSeconds, exchangeSeconds }) => [
    slowdown,
    hosts,
    grouped(1000 * stepSeconds),
    grouped(1000 * exchangeSeconds),
    twoDecimals(Number(results.find((first) => first.slowdown === slowdown)?.stepSeconds) / stepSeconds),
  ]);
  return tableOf(['slowdown of GPUs and links', 'hosts', 'step, ms', 'of which exchange', 'speedup'], rows);
}
