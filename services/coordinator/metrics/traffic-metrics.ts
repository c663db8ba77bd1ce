// Counters for blob traffic, sample traffic and rejected calls.

import type { CallerOptions } from '@thaw/common/wire/server/check-callers.ts';
import { Counter, type Registry } from 'prom-client';
import type { BlobTraffic } from '../adapters/blob-service.ts';
import type { SampleTraffic } from '../adapters/sample-service.ts';

/** Counts what goes through the blob service. */
export function blobMetrics(registry: Registry): Pick<BlobTraffic, 'served' | 'stored'> {
  const registers = [registry];
  const served = new Counter({
    name: 'thaw_coordinator_blob_served_bytes_total',
    help: 'Blob bytes sent to trainers.',
    registers,
  });
  const stored = new Counter({
    name: 'thaw_coordinator_blob_stored_bytes_total',
    help: 'Blob bytes received from trainers.',
    registers,
  });
  return { served: (bytes) => served.inc(bytes), stored: (bytes) => stored.inc(bytes) };
}

export function sampleMetrics(registry: Registry): SampleTraffic {
  const registers = [registry];
  const samples = new Counter({
    name: 'thaw_coordinator_samples_served_total',
    help: 'Samples sent to trainers that do not have the data.',
    registers,
  });
  const bytes = new Counter({
    name: 'thaw_coordinator_sample_served_bytes_total',
    help: 'Sample bytes sent to trainers.',
    registers,
  });
  return {
    samplesServed(count, length) {
      samples.inc(count);
      bytes.inc(length);
    },
  };
}

/** Counts calls that were refused before anything was done. */
export function callMetrics(registry: Registry): Pick<CallerOptions, 'refused'> {
  const refused = new Counter({
    name: 'thaw_coordinator_calls_refused_total',
    help: 'Unauthorized calls, by the check that failed: method, role, job or token.',
    labelNames: ['reason'],
    registers: [registry],
  });
  return { refused: (reason) => refused.inc({ reason }) };
}
