// The metrics that Thaw's processes serve.

import { coordinatorMetrics } from '@thaw/coordinator/metrics/metrics-endpoint.ts';
import { progressMetrics } from '@thaw/coordinator/metrics/progress-metrics.ts';
import { blobMetrics, callMetrics, sampleMetrics } from '@thaw/coordinator/metrics/traffic-metrics.ts';
import type { Coordinator } from '@thaw/coordinator/runtime/coordinator.ts';
import { servingMetrics } from '@thaw/inference/serving/model-server.ts';
import { type MetricSources, operatorMetrics } from '@thaw/operator/metrics.ts';
import type { ResourceLedger } from '@thaw/trainer/comms/resource-ledger.ts';
import { bucketMetrics, resourceMetrics, trainerMetrics } from '@thaw/trainer/metrics.ts';
import type { ProgressBoard } from '@thaw/training/link/progress-board.ts';
import { Registry } from 'prom-client';

/**
 * Returns the name, type and labels of each metric. Gauges read their sources only when scraped, so a bare registry
 * suffices.
 */
export function servedMetrics(): string[] {
  const registry = new Registry();
  coordinatorMetrics(registry, {} as Coordinator);
  progressMetrics(registry, () => ({}));
  blobMetrics(registry);
  sampleMetrics(registry);
  callMetrics(registry);
  bucketMetrics(registry, { retries: 0, waitSeconds: 0 });
  resourceMetrics(registry, {} as ResourceLedger);
  trainerMetrics(registry, {} as ProgressBoard);
  operatorMetrics(registry, {} as MetricSources);
  servingMetrics(registry, () => 0);
  return registry.getMetricsAsArray().map((metric) => {
    const { name, labelNames = [] } = metric as typeof metric & { labelNames?: readonly string[] };
    return [name, metric.constructor.name.toLowerCase(), labelNames.join(',')].join(' ').trim();
  });
}
