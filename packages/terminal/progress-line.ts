// Shows a single-line progress indicator with the estimated time remaining. Writes nothing to a pipe.

import type { Clock } from '@thaw/common/system/clock.ts';
import { durationText } from '@thaw/common/text/number-text.ts';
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

const logMilliseconds = 10_000;

/**
 * The indicator of a command that may run for hours. As in training, a pipe gets a line every ten seconds. The estimate
 * leaves out the `resumed` items of an earlier attempt.
 */
export function loggedProgress(stderr: NodeJS.WriteStream, clock: Clock, resumed = 0): ProgressLine {
  if (stderr.isTTY) return progressLine(stderr, clock, (amount) => String(resumed + amount));
  // Measuring from the first result on leaves out the time to compile the model.
  let first: { readonly what: string; readonly done: number; readonly at: number } | undefined;
  let loggedAt = 0;
  return {
    show(what, done, total) {
      const now = clock.monotonic();
      if (first?.what !== what || first.done === 0 || done < first.done)
        [first, loggedAt] = [{ what, done, at: now }, now];
      if (now - loggedAt < logMilliseconds || done === first.done || done === total) return;
      loggedAt = now;
      const left = durationText(((now - first.at) / (done - first.done) / 1000) * (total - done));
      stderr.write(`${plainText(what)} ${resumed + done} of ${resumed + total}, ${left} left\n`);
    },
    clear: () => undefined,
  };
}
