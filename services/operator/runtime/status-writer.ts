// Writes job status: state changes immediately, progress every ten seconds, and nothing if the status is unchanged.

import { isDeepStrictEqual } from 'node:util';
import { type Condition, conditionOf, type FineTuneJob, type FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { trainerSelector } from '@thaw/cluster/names.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import type { KubernetesApi } from '../adapters/kubernetes-api.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Problem } from '../core/facts.ts';
import { eventsOf } from '../objects/job-event.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';

export interface StatusWriter {
  write(job: FineTuneJob, status: FineTuneJobStatus): Promise<void>;
  /** Reports that an object of the job could not be created. */
  refused(job: FineTuneJob, refusal: Problem, now: Date): Promise<void>;
}

export interface StatusWriterOptions {
  readonly api: KubernetesApi;
  readonly log: Logger;
  /** Monotonic time in milliseconds. */
  readonly monotonic: () => number;
  /** Unix time in milliseconds. */
  readonly wall: () => number;
  /** Called with the updated job that the API server returns. */
  readonly written: (job: FineTuneJob & KubernetesObject) => void;
}

const progressMilliseconds = 10_000;

export function statusWriter({ api, log, monotonic, wall, written }: StatusWriterOptions): StatusWriter {
  /** When each job's status was written last, by the job's uid. */
  const writtenAt = new Map<string, number>();
  const write = async (job: FineTuneJob, status: FineTuneJobStatus): Promise<void> => {
    const { namespace, name, uid } = job.metadata;
    if (isDeepStrictEqual(job.status, status)) return;
    const isDue = monotonic() - (writtenAt.get(uid) ?? 0) >= progressMilliseconds;
    if (!isDue && isDeepStrictEqual(withoutProgress(job.status), withoutProgress(status))) return;
    const path = `${pathOf(jobKind, namespace, name)}/status`;
    written(await api.replace<FineTuneJob & KubernetesObject>(path, { ...job, status }));
    writtenAt.set(uid, monotonic());
    for (const event of eventsOf(job, status, new Date(wall()))) {
      // A lost Event is harmless, because the status has the same information.
      await api.create(event).catch((error: unknown) => log.warn({ err: error }, 'could not create an event'));
    }
  };
  return {
    write,
    async refused(job, { reason, message }, now) {
      const before = job.status?.conditions.filter(({ type }) => type !== 'Running') ?? [];
      const previous = conditionOf(job, 'Running');
      const running: Condition = {
        type: 'Running',
        status: 'False',
        reason: /exceeded quota/.test(message) ? 'QuotaExceeded' : reason || 'Refused',
        message,
        observedGeneration: job.metadata.generation,
        lastTransitionTime: previous?.status === 'False' ? previous.lastTransitionTime : now.toISOString(),
      };
      const selector = trainerSelector(job.metadata.uid);
      const trainers = { replicas: 0, ready: 0, readyOfWanted: `0/${job.spec.trainers.replicas}`, selector };
      await write(job, {
        state: 'Pending',
        trainers,
        ...job.status,
        reason: running.reason,
        conditions: [running, ...before],
        observedGeneration: job.metadata.generation,
      });
    },
  };
}

/** The status without the fields that change with every step. */
function withoutProgress(status: FineTuneJobStatus | undefined): unknown {
  if (!status) return undefined;
  const { progress, conditions, ...rest } = status;
  // The message of a running job counts steps and trainers.
  const stated = conditions.map(({ message, ...condition }) => {
    return condition.type === 'Running' && condition.status === 'True' ? condition : { ...condition, message };
  });
  return { ...rest, stage: progress?.stage, conditions: stated };
}
