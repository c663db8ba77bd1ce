// Follows a cluster job until it finishes. Shows the coordinator's updates over a forwarded port, or the FineTuneJob's
// conditions while no coordinator is reachable. A replacement coordinator replays past events, and the view skips those
// already shown.

import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { type Condition, conditionOf, type FineTuneJob, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { labels, ports } from '@thaw/cluster/names.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import { subscribeToJob } from '../job-control/watch-job.ts';
import type { RunView } from '../view/run-view.ts';
import { oneLineStatus } from '../view/status-lines.ts';
import type { ObjectRef } from './cluster-job.ts';
import { jobFacts, pageOfJob } from './job-facts.ts';
import type { Kubectl } from './kubectl.ts';
import { readPods } from './pod-logs.ts';
import { type WatchedObject, watchObject } from './watch-object.ts';

export interface FollowedJob {
  /** The latest state of the job, or null if it was deleted. */
  readonly job: FineTuneJob | null;
  /** The coordinator's final status, or null if the stream ended early. */
  readonly last: JobStatus__Output | null;
}

/** Initial and maximum backoff between attempts to reach a coordinator. */
const retryMilliseconds = 1000;
const retryMillisecondsMax = 5000;

/** Follows the job. Returns early when the user asks to stop. */
export async function followOnCluster(
  named: ObjectRef,
  first: FineTuneJob,
  { view, stopping }: { readonly view: RunView; readonly stopping: Stopping },
): Promise<FollowedJob> {
  const watched = watchObject(named, first);
  const stopped = stopping.requested.then(() => 'stopped' as const);
  let shown = '';
  let backoffMilliseconds = retryMilliseconds;
  let isForbidden = false;
  let last: JobStatus__Output | null = null;
  let isPageShown = false;
  const show = (update: JobUpdate__Output): void => {
    if (!isPageShown) view.page(pageOfJob(named.kubectl, first));
    isPageShown = true;
    shown = '';
    backoffMilliseconds = retryMilliseconds;
    last = update.status ?? last;
    view.update(update);
  };
  let isFollowed = true;
  void warnOfTrouble(watched, view, () => !isFollowed);
  try {
    while (!stopping.isRequested) {
      // Check this first, because the coordinator of a finished job stays reachable for a while.
      const isOver = watched.now === null || terminalCondition(watched.now) !== null;
      const subscription = isForbidden ? 'broken' : streamUpdates(named.kubectl, first, { show, stopped });
      const streamEnd = await Promise.race([subscription, stopped]);
      if (streamEnd === 'whole') return { job: watched.now, last };
      if (streamEnd instanceof ThawError) {
        isForbidden = true;
        view.warn(`only the state of the FineTuneJob is shown: ${streamEnd.message}`);
      }
      if (isOver || stopping.isRequested) break;
      const waitingMessage = watched.now ? waitingText(watched.now, isForbidden) : '';
      if (waitingMessage !== shown && waitingMessage !== '') view.starting(waitingMessage);
      shown = waitingMessage;
      await Promise.race([delay(backoffMilliseconds), watched.changed(), stopped]);
      backoffMilliseconds = Math.min(2 * backoffMilliseconds, retryMillisecondsMax);
    }
    return { job: watched.now, last: null };
  } finally {
    isFollowed = false;
    watched.stop();
  }
}

/** Warns about cluster problems, because the coordinator cannot know why its trainers do not start. */
async function warnOfTrouble(watched: WatchedObject<FineTuneJob>, view: RunView, isOver: () => boolean): Promise<void> {
  for (let warned = ''; !isOver(); await watched.changed()) {
    const trouble = watched.now ? trainerProblemText(watched.now) : '';
    if (trouble !== '' && trouble !== warned) view.warn(trouble);
    warned = trouble;
  }
}

/**
 * Streams the updates of one coordinator. Returns 'whole' if the stream ended normally, 'broken' if it was interrupted
 * or no coordinator is running, and an error if access is denied.
 */
async function streamUpdates(
  kubectl: Kubectl,
  job: FineTuneJob,
  { show, stopped }: { readonly show: (update: JobUpdate__Output) => void; readonly stopped: Promise<unknown> },
): Promise<'whole' | 'broken' | ThawError> {
  const pod = await coordinatorPod(kubectl, job).catch(() => null);
  if (pod === null) return 'broken';
  const forwarded = await forwardPort(kubectl, pod, ports.view).catch(toThawError);
  // Retrying does not fix a missing permission, but a deleted pod is replaced.
  if (forwarded instanceof ThawError) return forwarded.code === 'AccessDenied' ? forwarded : 'broken';
  const jobs = connectJobs(forwarded.address);
  const subscription = subscribeToJob(jobs, show);
  void stopped.then(subscription.cancel);
  return subscription.ended.finally(() => {
    jobs.close();
    forwarded.stop();
  });
}

/** Returns the name of the running coordinator pod, or null. */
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

const forwardingPattern = /^Forwarding from (127\.0\.0\.1:\d+) ->/;

/** Forwards a local port to a pod while kubectl runs. Throws kubectl's errors, including for a deleted pod. */
async function forwardPort(kubectl: Kubectl, pod: string, port: number): Promise<Forwarded> {
  const running = kubectl.start(['port-forward', `pod/${pod}`, `:${port}`, '--address=127.0.0.1']);
  const address = await new Promise<string | ThawError | null>((resolve) => {
    // Drain all other lines too, so that kubectl never blocks on a full pipe.
    createInterface({ input: running.output }).on('line', (line) => {
      const [, found] = forwardingPattern.exec(line) ?? [];
      if (found !== undefined) resolve(found);
    });
    void running.ended.then(resolve);
  });
  if (typeof address === 'string') return { address, stop: () => running.stop() };
  throw address ?? new Error('kubectl port-forward exited unexpectedly');
}

/**
 * Explains from its conditions why the job is not training; empty for a finished job. With `isOnlySource`, the object
 * is the only source of status, so its progress is included.
 */
export function waitingText(job: FineTuneJob, isOnlySource = false): string {
  if (terminalCondition(job)) return '';
  const running = conditionOf(job, 'Running');
  if (job.status === undefined) return 'waiting for the operator to pick up the job';
  const suspended = conditionOf(job, 'Suspended');
  if (job.spec.suspend && suspended) return formatCondition(suspended);
  if (running === undefined) return job.status.state.toLowerCase();
  if (running.status !== 'True') return formatCondition(running);
  return isOnlySource ? oneLineStatus(jobFacts(job)) : 'connecting to the coordinator';
}

/** Condition reasons that indicate a normal wait for trainers. */
const benignReasons = ['TrainersStarting', 'TrainersLeaving', 'Starting', 'Preparing', 'Gathering', 'Suspended'];
const benignPreprocessing = ['MakingCopies', 'CopiesDone'];

/** Explains why trainers or preprocessing pods do not start; empty if nothing is wrong. */
export function trainerProblemText(job: FineTuneJob): string {
  const [resizing, preprocessing] = [conditionOf(job, 'Resizing'), conditionOf(job, 'Preprocessing')];
  if (resizing?.status === 'True' && !benignReasons.includes(resizing.reason)) return formatCondition(resizing);
  const blocked = conditionOf(job, 'TrainersBlocked');
  if (blocked?.status === 'True') return formatCondition(blocked);
  return preprocessing && !benignPreprocessing.includes(preprocessing.reason) ? formatCondition(preprocessing) : '';
}

/** Formats a condition like kubectl describe: `Unschedulable: 0/3 nodes are available`. */
function formatCondition({ reason, message }: Condition): string {
  return message === '' ? reason : `${reason}: ${message}`;
}
