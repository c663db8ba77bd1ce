// Formats the benchmark of the compiled step.

import type { RooflineResult } from '../../../bench/compile/roofline.ts';
import { tableOf } from '../markdown-table.ts';
import { percent } from './cells.ts';

export function rooflineTable(results: readonly RooflineResult[]): string {
  const sorted = results.toSorted(
    (a, b) => a.model.localeCompare(b.model) || b.step.milliseconds - a.step.milliseconds,
  );
  const methodOf = ({ method }: RooflineResult) => (method === 'torch' ? 'eager PyTorch' : `\`${method}\``);
  const rows = sorted.map((one, index) => [
    one.model === sorted[index - 1]?.model ? '' : one.model,
    methodOf(one),
    `${one.step.milliseconds.toPrecision(3)} (${percent(one.mfu)})`,
    one.frozen.milliseconds.toPrecision(3),
  ]);
  return tableOf(['model', 'mode', 'step, ms per sample (MFU)', 'frozen pass'], rows);
}
