// The controller loop for sweeps. It reconciles a sweep whenever the sweep or one of its trials changes, stores the
// status with all trials, and then creates or updates their jobs. Failed actions are retried in the next
// reconciliation.

import { isDeepStrictEqual } from 'node:util';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep, FineTuneSweepStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { labels } from '@thaw/cluster/names.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import { sweepKind } from '@thaw/sweep/schema.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import { keyOf, type Mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Problem } from '../core/facts.ts';
import { reconcileSweep } from '../core/sweeps/reconcile-sweep.ts';
import type { SweepFacts } from '../core/sweeps/sweep-facts.ts';
import type { TrialChange } from '../core/sweeps/wanted-trials.ts';
import { eventsOf } from '../objects/job-event.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { trialJob } from '../objects/trial-job.ts';
import { sweepReader } from './read-sweep.ts';
import { refusedJobs } from './refused-jobs.ts';
import { workQueue } from './work-queue.ts';

/** A sweep as the watch cache stores it. */
export type SweepObject = FineTuneSweep & KubernetesObject;
/** A job as the watch cache stores it. */
export type JobObject = FineTuneJob & KubernetesObject;

export interface SweepsOptions {
  readonly api: KubernetesApi;
  readonly clock: Clock;
  readonly log: Logger;
  readonly jobs: Mirror<JobObject>;
  /** Resolves once jobs and other operators have been read. */
  readonly ready: Promise<void>;
  /** Whether this operator manages the sweep. */
  readonly isOwn: (sweep: SweepObject) => boolean;
  /** Watches the sweeps of the operator's namespaces. */
  readonly watch: (changed: (sweep: SweepObject) => void) => Mirror<SweepObject>;
}

export interface Sweeps {
  readonly objects: ReadonlyMap<string, FineTuneSweep>;
  /** Enqueues the job's sweep, if the job is a trial. */
  jobChanged(job: JobObject): void;
  resync(): void;
}

export function runSweeps({ api, clock, log, jobs, ready, isOwn, watch }: SweepsOptions): Sweeps {
  const queue = workQueue({ work: (key) => reconcileKey(key), workers: 1 });
  const sweeps = watch((sweep) => queue.add(keyOf(sweep)));
  const reader = sweepReader();
  const refusals = refusedJobs(() => clock.monotonic());
  /** The API server's last rejection by sweep uid, until a reconciliation succeeds. */
  const refused = new Map<string, Problem>();

  const reconcileKey = async (key: string): Promise<void> => {
    await Promise.all([ready, sweeps.filled]);
    const sweep = sweeps.objects.get(key);
    if (!sweep) return;
    const { uid, deletionTimestamp } = sweep.metadata;
    if (deletionTimestamp || !isOwn(sweep)) return reader.forget(uid);
    if (refusals.isWaiting(sweep)) return;
    try {
      const facts = await factsOf(sweep);
      const { status, changes } = reconcileSweep(facts);
      await write(sweep, status);
      for (const change of changes) await applyChange(facts, change);
      refusals.forget(uid);
      refused.delete(uid);
    } catch (thrown) {
      await failed(sweep, thrown);
    }
  };

  const factsOf = async (sweep: SweepObject): Promise<SweepFacts> => {
    const { namespace, uid } = sweep.metadata;
    const inNamespace = [...jobs.objects.values()].filter((job) => job.metadata.namespace === namespace);
    return {
      sweep,
      read: await reader.read(sweep),
      jobs: new Map(inNamespace.map((job) => [job.metadata.name, job])),
      refusal: refused.get(uid) ?? null,
      now: clock.wall(),
    };
  };

  const write = async (sweep: SweepObject, status: FineTuneSweepStatus): Promise<void> => {
    if (isDeepStrictEqual(sweep.status, status)) return;
    const { namespace, name } = sweep.metadata;
    const path = `${pathOf(sweepKind, namespace, name)}/status`;
    sweeps.put(await api.replace<SweepObject>(path, { ...sweep, status }));
    // A waiting trial is reported by the Events of its own job.
    const reported = status.conditions.filter(({ type, status: is }) => type !== 'Running' || is === 'True');
    for (const event of eventsOf(sweep, { conditions: reported }, new Date(clock.wall()))) {
      // A lost Event is harmless, because the status has the same information.
      await api.create(event).catch((error: unknown) => log.warn({ err: error }, 'could not create an event'));
    }
  };

  const applyChange = async ({ sweep, read }: SweepFacts, change: TrialChange): Promise<void> => {
    const { namespace } = sweep.metadata;
    if (change.kind === 'patch') {
      jobs.put(await api.patch<JobObject>(pathOf(jobKind, namespace, change.name), change.body));
    } else if ('parsed' in read) {
      await api.create(trialJob(sweep, { ...change, parsed: read.parsed }));
    }
  };

  const failed = async (sweep: SweepObject, thrown: unknown): Promise<void> => {
    const { namespace, name } = sweep.metadata;
    if (thrown instanceof ApiRefusal && thrown.status === 404) return;
    if (thrown instanceof ApiRefusal && thrown.status === 409) {
      // On a conflict, read the current version for the next reconciliation.
      return api.get<SweepObject>(pathOf(sweepKind, namespace, name)).then(sweeps.put, () => undefined);
    }
    if (thrown instanceof ApiRefusal) {
      const { reason, message } = thrown;
      const isQuota = /exceeded quota/.test(message);
      refused.set(sweep.metadata.uid, { reason: isQuota ? 'QuotaExceeded' : reason || 'Refused', message });
    }
    refusals.refused(sweep);
    log.warn({ sweep: keyOf(sweep), err: thrown }, 'could not reconcile a sweep');
    const known = sweeps.objects.get(keyOf(sweep)) ?? sweep;
    await write(known, reconcileSweep(await factsOf(known)).status).catch(() => undefined);
  };

  return {
    objects: sweeps.objects,
    jobChanged({ metadata }) {
      const sweep = metadata.labels?.[labels.sweep];
      if (sweep !== undefined) queue.add(`${metadata.namespace}/${sweep}`);
    },
    resync() {
      for (const key of sweeps.objects.keys()) queue.add(key);
    },
  };
}
