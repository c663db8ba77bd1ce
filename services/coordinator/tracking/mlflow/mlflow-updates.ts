// Converts run events to MLflow updates, with the metric names of MLflow's Keras autologging (`loss`, `val_loss`).
// Pure.

import type { JobEvent } from '@thaw/results/job-event.ts';
import type { TrackedSplit } from '../run-points.ts';
import type { RunUpdate } from '../tracker.ts';
import type { KeyValue, MlflowMetric, MlflowStatus } from './mlflow-store.ts';

/** One log-batch request and the status change that follows it. */
export interface MlflowUpdate {
  readonly metrics: readonly MlflowMetric[];
  readonly tags: readonly KeyValue[];
  /** Set if the run has ended or resumed. */
  readonly status: { readonly name: MlflowStatus; readonly endTime: number | null } | null;
  /** Sequence number of the last event that this update completes, or 0. */
  readonly sequence: number;
}

const prefixes: Readonly<Record<TrackedSplit, string>> = {
  train: '',
  validation: 'val_',
  test: 'test_',
  leaky_test: 'leaky_test_',
  retention: 'retention_',
};

/** MLflow's limit on metrics plus tags per request. */
export const entitiesMax = 1000;

/** Converts the events after sequence number `after` into as many requests as necessary. */
export function mlflowUpdates({ events, losses }: RunUpdate, after: number): readonly MlflowUpdate[] {
  const fresh = events.filter(({ event }) => event.sequence > after);
  const metrics = [
    ...fresh.flatMap(({ at, points }) =>
      points.flatMap(({ set, epoch, metrics }) =>
        Object.entries(metrics).map(([name, value]) => metric(`${prefixes[set]}${name}`, value, { at, step: epoch })),
      ),
    ),
    ...losses.map(({ loss, ...when }) => metric('batch_loss', loss, when)),
  ];
  const endings = fresh.map(({ event, at }) => endingOf(event, at));
  const last = {
    tags: endings.flatMap((ending) => ending?.tags ?? []),
    status: endings.findLast((ending) => ending !== null)?.status ?? null,
    sequence: fresh.at(-1)?.event.sequence ?? 0,
  };
  const requests = Math.max(1, Math.ceil((metrics.length + last.tags.length) / entitiesMax));
  return Array.from({ length: requests }, (_, i) => ({
    ...(i === requests - 1 ? last : { tags: [], status: null, sequence: 0 }),
    metrics: metrics.slice(i * entitiesMax, (i + 1) * entitiesMax),
  })).filter((one) => one.metrics.length > 0 || one.status !== null);
}

/** Merges two updates. Returns null if the result is too large or the run's status changes in between. */
export function mergeUpdates(one: MlflowUpdate, next: MlflowUpdate): MlflowUpdate | null {
  const entities = [one, next].reduce((sum, { metrics, tags }) => sum + metrics.length + tags.length, 0);
  if (one.status !== null || entities > entitiesMax) return null;
  return {
    metrics: [...one.metrics, ...next.metrics],
    tags: [...one.tags, ...next.tags],
    status: next.status,
    sequence: Math.max(one.sequence, next.sequence),
  };
}

function metric(
  key: string,
  value: number,
  { at, step }: { readonly at: number; readonly step: number },
): MlflowMetric {
  return { key, value, timestamp: at, step };
}

function endingOf(event: JobEvent, endTime: number): Pick<MlflowUpdate, 'status' | 'tags'> | null {
  const ended = (name: MlflowStatus, why: string) => ({
    status: { name, endTime },
    tags: [{ key: 'thaw.ended', value: why }],
  });
  switch (event.kind) {
    case 'jobResumed':
      return { status: { name: 'RUNNING', endTime: null }, tags: [] };
    case 'jobSucceeded': {
      const { status, tags } = ended('FINISHED', 'succeeded');
      return { status, tags: [...tags, { key: 'thaw.weights', value: event.weightsDigest }] };
    }
    case 'jobFailed':
      return ended('FAILED', `[${event.code}] ${event.message}`);
    case 'jobCancelled':
      return ended('KILLED', event.reason);
    default:
      return null;
  }
}
