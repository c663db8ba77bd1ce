// The coordinator's metrics port. It opens when the process starts, because reading a large dataset takes long enough for
// failed scrapes to fire alerts, and users want to see that phase too.

import { createRegistry, type MetricsServer, startMetricsServer } from '@thaw/common/metrics/metrics-server.ts';
import type { Registry } from 'prom-client';
import type { Coordinator } from '../runtime/coordinator.ts';
import { jobMetrics } from './job-metrics.ts';
import { learningMetrics } from './learning-metrics.ts';
import { memberMetrics } from './member-metrics.ts';
import { type ProgressReading, progressMetrics, readingOf } from './progress-metrics.ts';

export interface MetricsEndpoint extends MetricsServer {
  readonly registry: Registry;
  /** Reports on the job while its dataset is read. */
  indexing(job: string, read: () => Indexing): void;
  /** Reports on the running job from now on. The pod is ready for as long as the coordinator is healthy. */
  serving(job: string, coordinator: Coordinator): void;
}

export interface Indexing {
  readonly isRemote: boolean;
  readonly isWaitingForBucket: boolean;
  /** The files found so far. Null if the job has run before, whose progress must not appear to start again. */
  readonly listed: number | null;
}

/** Throws SettingInvalid if the address cannot be listened on. */
export async function openMetricsEndpoint(listen: string): Promise<MetricsEndpoint> {
  const registry = createRegistry();
  let read = (): ProgressReading => ({});
  let running: Coordinator | null = null;
  progressMetrics(registry, () => read());
  const server = await startMetricsServer({
    registry,
    listen,
    unhealthy: () => running?.unhealthy ?? null,
    unready: () => (running ? running.unhealthy : 'the coordinator is preparing the job'),
  });
  return {
    ...server,
    registry,
    indexing(job, readIndexing) {
      registry.setDefaultLabels({ finetunejob: job });
      read = () => indexingReading(readIndexing());
    },
    serving(job, coordinator) {
      registry.setDefaultLabels({ finetunejob: job });
      coordinatorMetrics(registry, coordinator);
      read = () => readingOf(coordinator.status());
      running = coordinator;
    },
  };
}

function indexingReading({ isRemote, isWaitingForBucket, listed }: Indexing): ProgressReading {
  return {
    operation: isWaitingForBucket ? 'WaitingForBucket' : 'Indexing',
    bottleneck: isRemote || isWaitingForBucket ? 'bucket' : 'disk',
    ...(listed !== null && { ratio: 0, action: 'listed', samplesDone: listed }),
  };
}

/** Registers all Prometheus metrics that are read from a coordinator's state. */
export function coordinatorMetrics(registry: Registry, coordinator: Coordinator): void {
  jobMetrics(registry, coordinator);
  learningMetrics(registry, coordinator);
  memberMetrics(registry, coordinator);
}
