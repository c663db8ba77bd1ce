// Serves a job on a cluster, where the model and dataset may be uploaded after the coordinator has started.

import type { JobState } from '../core/state/state.ts';
import { orNotUploaded, requireUploads } from '../require-uploads.ts';
import { type ServeOptions, serveJob } from '../serve-job.ts';
import { createWaitReporter, untilUploaded } from '../waiting.ts';
import { notifyLauncher } from './launcher.ts';
import { exitOnSignal } from './signals.ts';

interface Serving {
  readonly serve: typeof serveJob;
  /** Polling interval for missing files. */
  readonly pollMilliseconds: number;
  /** Retry interval for an unreachable hub. */
  readonly retryMilliseconds: number;
}

const defaults: Serving = { serve: serveJob, pollMilliseconds: 2000, retryMilliseconds: 30_000 };

/** Serves the job once all of its sources are available. */
export async function serveOnCluster(
  nodeProcess: NodeJS.Process,
  options: ServeOptions,
  uid: string,
  { serve, pollMilliseconds, retryMilliseconds } = defaults,
): Promise<JobState> {
  const { given, takeOver, cacheDirectory, listen, token, secured } = options;
  exitOnSignal(nodeProcess);
  const access = { job: uid, token, certificates: secured?.certificates ?? null };
  const waiting = createWaitReporter({
    ...access,
    listen,
    onWait: (wait) => notifyLauncher(nodeProcess, { waiting: wait.message }),
  });
  if (given && !takeOver) await untilUploaded(waiting, pollMilliseconds, () => requireUploads(given, cacheDirectory));
  await waiting.over();
  return untilUploaded(waiting, retryMilliseconds, () =>
    serve({ ...options, waiting }).catch((thrown: unknown) => Promise.reject(orNotUploaded(thrown))),
  );
}
