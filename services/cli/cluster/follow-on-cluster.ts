// Shows a job on a cluster until it is over: what its coordinator says, over a forwarded port, and as long as none
// answers, what the FineTuneJob's conditions say. A coordinator's pod may be replaced at any moment; the next one
// repeats what happened, and the view leaves out what it has shown.

import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { labels, ports } from '@thaw/common/cluster/names.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { hearJob } from '../job-control/watch-job.ts';
import type { Stopping } from '../processes/signals.ts';
import type { RunView } from '../view/run-view.ts';
import { endOfJob, type Named } from './cluster-job.ts';
import { troubleWords, waitingWords } from './condition-words.ts';
import { pageOfJob } from './job-facts.ts';
import type { Kubectl } from './kubectl.ts';
import { readPods } from './pod-logs.ts';
import { type WatchedObject, watchObject } from './watch-object.ts';

export interface Heard {
  /** The newest state of the job; null when it was deleted. */
  readonly job: FineTuneJob | null;
  /** The status with which the coordinator ended the job; null where it was not heard to the end. */
  readonly last: JobStatus__Output | null;
}

/** How long to wait before a coordinator is looked for again, at first and when there has been none for a while. */
const againMilliseconds = 1000;
const againMillisecondsMax = 5000;

/** Follows the job. Returns early when the user asks to stop. */
export async function followOnCluster(
  named: Named,
  first: FineTuneJob,
  { view, stopping }: { readonly view: RunView; readonly stopping: Stopping },
): Promise<Heard> {
  const watched = watchObject(named, first);
  const stopped = stopping.requested.then(() => 'stopped' as const);
  let shown = '';
  let again = againMilliseconds;
  let isForbidden = false;
  let last: JobStatus__Output | null = null;
  let isPageSaid = false;
  const show = (update: JobUpdate__Output): void => {
    if (!isPageSaid) view.page(pageOfJob(named.kubectl, first));
    isPageSaid = true;
    shown = '';
    again = againMilliseconds;
    last = update.status ?? last;
    view.update(update);
  };
  let isFollowed = true;
  void warnOfTrouble(watched, view, () => !isFollowed);
  try {
    while (!stopping.asked) {
      // This is asked first, because the coordinator of a job that is over still answers for a while.
      const isOver = watched.now === null || endOfJob(watched.now) !== null;
      const hearing = isForbidden ? 'broken' : hear(named.kubectl, first, { show, stopped });
      const heard = await Promise.race([hearing, stopped]);
      if (heard === 'whole') return { job: watched.now, last };
      if (heard instanceof ThawError) {
        isForbidden = true;
        view.warn(`only the state of the FineTuneJob is shown: ${heard.message}`);
      }
      if (isOver || stopping.asked) break;
      const words = watched.now ? waitingWords(watched.now, isForbidden) : '';
      if (words !== shown && words !== '') view.starting(words);
      shown = words;
      await Promise.race([delay(again), watched.changed(), stopped]);
      again = Math.min(2 * again, againMillisecondsMax);
    }
    return { job: watched.now, last: null };
  } finally {
    isFollowed = false;
    watched.stop();
  }
}

/** Warns of trouble on the cluster: a coordinator that waits for trainers does not know why none comes. */
async function warnOfTrouble(watched: WatchedObject<FineTuneJob>, view: RunView, isOver: () => boolean): Promise<void> {
  for (let warned = ''; !isOver(); await watched.changed()) {
    const trouble = watched.now ? troubleWords(watched.now) : '';
    if (trouble !== '' && trouble !== warned) view.warn(trouble);
    warned = trouble;
  }
}

/**
 * Shows what one coordinator says, as long as it answers; returns at once where there is none. The result is an error
 * where the user may not ask it.
 */
async function hear(
  kubectl: Kubectl,
  job: FineTuneJob,
  { show, stopped }: { readonly show: (update: JobUpdate__Output) => void; readonly stopped: Promise<unknown> },
): Promise<'whole' | 'broken' | ThawError> {
  const pod = await coordinatorPod(kubectl, job).catch(() => null);
  if (pod === null) return 'broken';
  const forwarded = await forwardPort(kubectl, pod, ports.view).catch(toThawError);
  // A missing right does not come by waiting; a pod that is gone is replaced.
  if (forwarded instanceof ThawError) return forwarded.code === 'AccessDenied' ? forwarded : 'broken';
  const jobs = connectJobs(forwarded.address);
  const hearing = hearJob(jobs, show);
  void stopped.then(hearing.cancel);
  return hearing.ended.finally(() => {
    jobs.close();
    forwarded.stop();
  });
}

/** Name of the coordinator's running pod; null where there is none. */
export async function coordinatorPod(kubectl: Kubectl, { metadata }: FineTuneJob): Promise<string | null> {
  const pods = await readPods(kubectl, `${labels.uid}=${metadata.uid},${labels.role}=coordinator`);
  const running = pods.find(({ metadata: pod, status }) => status?.phase === 'Running' && !pod.deletionTimestamp);
  return running?.metadata.name ?? null;
}

interface Forwarded {
  /** The forwarded port's address on this machine, host:port. */
  readonly address: string;
  stop(): void;
}

const announced = /^Forwarding from (127\.0\.0\.1:\d+) ->/;

/**
 * Forwards a port of this machine to one of a pod, as long as kubectl runs. Throws what kubectl says, also that the pod
 * is gone.
 */
async function forwardPort(kubectl: Kubectl, pod: string, port: number): Promise<Forwarded> {
  const running = kubectl.start(['port-forward', `pod/${pod}`, `:${port}`, '--address=127.0.0.1']);
  const address = await new Promise<string | ThawError | null>((resolve) => {
    // All other lines are read too, so that kubectl never waits for a reader.
    createInterface({ input: running.output }).on('line', (line) => {
      const [, found] = announced.exec(line) ?? [];
      if (found !== undefined) resolve(found);
    });
    void running.ended.then(resolve);
  });
  if (typeof address === 'string') return { address, stop: () => running.stop() };
  throw address ?? new Error('kubectl port-forward ended by itself');
}
