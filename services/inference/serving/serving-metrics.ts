// Prometheus metrics of `thaw serve`.

import { callbackGauges } from '@thaw/common/metrics/callback-metrics.ts';
import { Counter, Histogram, type Registry } from 'prom-client';

export interface ServingMetrics {
  /** Records a response with its HTTP status. */
  recordResponse(status: number, samples: number, seconds: number): void;
}

export function servingMetrics(registry: Registry, waiting: () => number): ServingMetrics {
  const registers = [registry];
  callbackGauges(registry)('thaw_serve_waiting_samples', 'Number of samples queued or in progress.', waiting);
  const requests = new Histogram({
    name: 'thaw_serve_request_seconds',
    help: 'Request latency from the first byte to the response, by HTTP status.',
    labelNames: ['status'],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
    registers,
  });
  const processed = new Counter({
    name: 'thaw_serve_samples_total',
    help: 'Total number of samples processed.',
    registers,
  });
  return {
    recordResponse(status, samples, seconds) {
      requests.observe({ status: String(status) }, seconds);
      processed.inc(samples);
    },
  };
}
