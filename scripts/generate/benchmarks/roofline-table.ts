// Formats the benchmark of the compiled step.

import { compileModeNames } from '@thaw/job/compilation.ts';
import type { RooflineResult } from '../../../bench/compile/roofline.ts';
import { tableOf } from '../markdown-table.ts';
import { grouped, percent } from './cells.ts';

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
