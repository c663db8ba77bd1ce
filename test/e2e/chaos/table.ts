// Summarizes a chaos campaign: one line per fault kind, and one for the goodput of all runs.

import type { Played } from './play.ts';
import { goodput, quantile, standstillSeconds } from './recovery.ts';

interface Row {
  readonly kind: string;
  count: number;
  readonly seconds: number[];
}

export function tableOf(runs: readonly Played[]): string {
  const rows = new Map<string, Row>();
  for (const { happened, steps } of runs) {
    for (const [i, fault] of happened.entries()) {
      const row = rows.get(fault.kind) ?? { kind: fault.kind, count: 0, seconds: [] };
      rows.set(fault.kind, row);
      row.count += 1;
      const seconds = standstillSeconds(steps, fault, happened[i + 1] ?? null);
      if (seconds !== null) row.seconds.push(seconds);
    }
  }
  const cells = [...rows.values()].map(({ kind, count, seconds }) => [
    kind,
    String(count),
    ...[0.5, 0.99].map((share) => secondsText(quantile(seconds, share))),
  ]);
  const head = ['fault', 'count', 'recovery median', 'p99'];
  const shares = runs.map(({ steps }) => goodput(steps));
  return `${aligned([head, ...cells])}\ngoodput: median ${quantile(shares, 0.5).toFixed(2)}, min ${Math.min(...shares).toFixed(2)}`;
}

function secondsText(seconds: number): string {
  return Number.isNaN(seconds) ? '-' : `${seconds.toFixed(2)} s`;
}

function aligned(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  return rows
    .map((row) =>
      row.map((cell, i) => (i === 0 ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0))).join('  '),
    )
    .join('\n');
}
