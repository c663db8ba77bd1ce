// The parent's side of the watchdog for a child process that uses a GPU. The parent decides, because a hung child may be
// unable to exit.

import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { hangDetector, noActivity, reportMilliseconds } from '@thaw/common/failures/hang-detector.ts';
import { exitSeconds } from '@thaw/common/failures/time-limits.ts';
import { parseActivity } from './report-activity.ts';

/** Calls `onHang` at most once, with a description. The child reports to the pipe `descriptor`. Returns a stop function. */
export function watchChild(child: ChildProcess, descriptor: number, onHang: (found: string) => void): () => void {
  // A process that could not start has no pipes.
  const input = child.stdio?.[descriptor] as Readable | null | undefined;
  if (!input) return () => undefined;
  let latest = noActivity;
  createInterface({ input })
    .on('error', () => undefined)
    .on('line', (line) => {
      latest = parseActivity(line);
    });
  const detect = hangDetector();
  const timer = setInterval(() => {
    const found = detect(latest);
    if (found === null) return;
    clearInterval(timer);
    onHang(found);
  }, reportMilliseconds).unref();
  return () => clearInterval(timer);
}

/** The error for a killed process that has not exited. `hang` describes why it was killed, if it hung. */
export function unkillableError(code: ErrorCode, { pid }: ChildProcess, hang?: string): ThawError {
  const found = `process ${pid} has not exited ${exitSeconds} s after SIGKILL`;
  const message = `${hang ? `${hang}, and ` : ''}${found}; it probably hangs in the GPU driver, so restart the machine`;
  return new ThawError(code, message, { data: { holdsGpu: true } });
}
