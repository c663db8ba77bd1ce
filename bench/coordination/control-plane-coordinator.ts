// The coordinator process of the control-plane benchmark: the real coordinator, with a job that never finishes.

import { createLogger } from '@thaw/common/system/logger.ts';
import { openMetricsEndpoint } from '@thaw/coordinator/metrics/metrics-endpoint.ts';
import { type Announcement, runJob } from '@thaw/coordinator/run-job.ts';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';

export interface ControlPlaneCoordinator {
  readonly out: string;
  readonly cache: string;
  readonly natsUrl: string;
  readonly devices: number;
  /** The job's shard count, which is also its maximum device count. */
  readonly shards: number;
}

const { out, cache, natsUrl, devices, shards } = JSON.parse(process.argv[2] as string) as ControlPlaneCoordinator;
/** Enough to outlast any benchmark. */
const steps = 1_000_000;
const prepared = aPreparedJob({ stages: [aStage({ steps, stepsPerEpoch: steps })] });
const plan = { ...prepared.plan, shards, replicas: devices, trainersMin: 1, trainersMax: shards };
process.once('disconnect', () => process.exit(0));
await runJob(
  { ...prepared, plan: { ...plan, snapshotSeconds: 1e6 } },
  {
    out,
    natsUrls: { coordinator: natsUrl, trainer: natsUrl },
    launched: false,
    cacheDirectory: cache,
    stageBytes: 0,
    stagesSince: Date.now(),
    resume: false,
    takeOver: false,
    taken: async () => undefined,
    uid: '01BENCH',
    runToken: 'ab'.repeat(8),
    coordinatorId: 'cd'.repeat(8),
    listen: '127.0.0.1:0',
    metrics: await openMetricsEndpoint('127.0.0.1:0'),
    secured: null,
    token: null,
    log: createLogger({ name: 'coordinator', file: `${out}/coordinator.jsonl` }),
    ready: (announcement: Announcement) => process.send?.(announcement),
    started: () => undefined,
  },
);
