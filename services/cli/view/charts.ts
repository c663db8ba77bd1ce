// The two small charts of the live view: the epoch's progress bar and the loss sparkline.

const filled = '━';
const open = '─';
const bars = '▁▂▃▄▅▆▇█';

/** Returns the completed and remaining parts of a bar that is `width` cells wide. */
export function stepBar(done: number, total: number, width: number): readonly [string, string] {
  const ratio = total > 0 ? Math.min(1, Math.max(0, done / total)) : 0;
  const cells = Math.max(0, width);
  const full = Math.floor(ratio * cells);
  return [filled.repeat(full), open.repeat(cells - full)];
}

/** Plots the latest values, one per cell, scaled from their minimum to their maximum. */
export function sparkline(values: readonly number[], width: number): string {
  const shown = width > 0 ? values.slice(-width) : [];
  const least = Math.min(...shown);
  const range = Math.max(...shown) - least;
  const barOf = (value: number): number => (range > 0 ? Math.round(((value - least) / range) * (bars.length - 1)) : 0);
  return shown.map((value) => bars[barOf(value)] ?? '').join('');
}
