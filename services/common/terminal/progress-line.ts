// Shows a single-line progress indicator with the estimated time remaining. Writes nothing to a pipe.

import type { Clock } from '../system/clock.ts';
import { durationText } from '../text/number-text.ts';
import { plainText } from './display-width.ts';

export interface ProgressLine {
  /** Shows a line such as "evaluated 320 of 3000". `what` is the text before the numbers. */
  show(what: string, done: number, total: number): void;
  clear(): void;
}

const redrawMilliseconds = 100;
const eraseToEnd = '\u001b[K';

/** Creates the indicator. `amountText` formats amounts other than plain counts. */
export function progressLine(
  stderr: NodeJS.WriteStream,
  clock: Clock,
  amountText: (amount: number) => string = String,
): ProgressLine {
  const startedAt = clock.monotonic();
  let drawnAt = Number.NEGATIVE_INFINITY;
  let drawn = false;
  return {
    show(what, done, total) {
      const now = clock.monotonic();
      if (!stderr.isTTY || now - drawnAt < redrawMilliseconds) return;
      drawnAt = now;
      drawn = true;
      const left = done === 0 ? '' : `, ${durationText(((now - startedAt) / done / 1000) * (total - done))} left`;
      stderr.write(`\r${plainText(what)} ${amountText(done)} of ${amountText(total)}${left}${eraseToEnd}`);
    },
    clear() {
      if (drawn) stderr.write(`\r${eraseToEnd}`);
      drawn = false;
    },
  };
}
