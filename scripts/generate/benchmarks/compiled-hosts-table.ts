// Formats the step times of the compiled LoRA stage on several simulated hosts.

import type { CompiledHostsResult } from '../../../bench/compile/compiled-hosts.ts';
import { tableOf } from '../markdown-table.ts';
import { found, grouped, twoDecimals } from './cells.ts';

const milliseconds = (seconds: number): string => `${grouped(1000 * seconds)} ms`;

export function compiledHostsTable(results: readonly CompiledHostsResult[]): string {
  const sorted = results.toSorted((a, b) => a.slowdown - b.slowdown || a.hosts - b.hosts);
  const rows = sorted.map((run) => {
    const alone = found(results, ({ hosts, slowdown }) => hosts === 1 && slowdown === run.slowdown);
    return [
      run.slowdown,
      run.hosts,
      milliseconds(run.stepSeconds),
      twoDecimals(alone.stepSeconds / run.stepSeconds),
      twoDecimals(alone.epochSeconds / run.epochSeconds),
      milliseconds(run.cpuSeconds),
      twoDecimals(run.plannedSeconds / run.stepSeconds),
    ];
  });
  const header = ['slowdown', 'hosts', 'step', 'step speedup', 'epoch speedup'];
  return tableOf([...header, 'CPU time per host and step', 'planned / measured step'], rows);
}
