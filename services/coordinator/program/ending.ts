// The coordinator's final output and exit status.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobEnd } from '@thaw/results/phase.ts';
import { notifyLauncher } from './launcher.ts';

export const exitStatus = { succeeded: 0, failed: 1, cancelled: 130 } as const;

type Outputs = Pick<NodeJS.Process, 'stdout' | 'stderr'>;

/** Reports the job's outcome and returns the exit status. */
export function reportEnd(nodeProcess: Outputs, { phase, failure }: JobEnd): number {
  notifyLauncher(nodeProcess, { ended: { phase, failure } satisfies JobEnd });
  if (phase === 'Succeeded') return exitStatus.succeeded;
  if (failure) nodeProcess.stderr.write(`error [${failure.code}] ${failure.message}\n`);
  return phase === 'Cancelled' ? exitStatus.cancelled : exitStatus.failed;
}

/** Reports why the job could not run and returns the exit status. */
export function reportError(nodeProcess: Outputs, thrown: unknown): number {
  const { code, message } = toThawError(thrown);
  notifyLauncher(nodeProcess, { ready: false, code, message });
  nodeProcess.stderr.write(`error [${code}] ${message}\n`);
  return code === 'Cancelled' ? exitStatus.cancelled : exitStatus.failed;
}
