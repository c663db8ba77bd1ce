// An output folder with an active run, for tests of job control commands. The test process acts as the coordinator,
// serving the real gRPC service with a status that the test sets.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { type GrpcServer, startGrpcServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import type { JobView } from '@thaw/coordinator/adapters/jobs-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { writeRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { resultFiles } from '@thaw/results/result-files.ts';

export interface ServedRun {
  readonly out: string;
  /** The requests received so far, as text. */
  readonly isRequested: readonly string[];
  /** Ends the job: writes the state to its marker and `events` to its log. */
  end(state: string, ...events: readonly object[]): Promise<void>;
  /** Simulates a coordinator that was killed before it recorded an outcome. */
  kill(): Promise<void>;
  /** Stops the gRPC server. */
  close(): Promise<void>;
}

export interface ServedOptions {
  readonly status?: JobStatus;
  readonly view?: Partial<JobView>;
}

const uid = '01TEST';
/** A PID above the Linux maximum, so no such process exists. */
const unusedPid = 4_194_305;

/** Serves a run in `folder`/out. `status` overrides the default of a job that trains on one trainer. */
export async function serveRun(
  context: TestContext,
  folder: string,
  { status = {}, view = {} }: ServedOptions = {},
): Promise<ServedRun> {
  const out = path.join(folder, 'out');
  const isRequested: string[] = [];
  let isOver = false;
  const now = (): JobStatus => ({ uid, name: 'digits', ...trainingStatus, ...status });
  const services = quietServices({
    status: now,
    ended: () => isOver,
    cancel: (reason) => void isRequested.push(`cancel: ${reason}`),
    scale(replicas) {
      isRequested.push(`scale: ${replicas}`);
      return null;
    },
    suspend(reason) {
      isRequested.push(`suspend: ${reason}`);
      return null;
    },
    resume() {
      isRequested.push('resume');
      return null;
    },
    exited: ({ name, reason }) => void isRequested.push(`exited: ${name} ${reason}`),
    ...view,
  });
  const server: GrpcServer = await startGrpcServer('127.0.0.1:0', services, openAccess);
  context.after(() => server.close());
  const job = { uid, name: 'digits', jobDigest: 'sha256:0' };
  await writeJobMarker(out, { ...job, pid: process.pid, state: 'Running' });
  await writeRunAddress(out, {
    address: `127.0.0.1:${server.port}`,
    pid: process.pid,
    uid,
    page: '127.0.0.1:7003',
  });
  return {
    out,
    isRequested,
    async end(state, ...events) {
      isOver = true;
      await mkdir(out, { recursive: true });
      const lines = events.map((event) => `${JSON.stringify({ id: '1.1', sequence: 1, ...event })}\n`);
      await writeFile(resultFiles(out).events, lines.join(''));
      await writeJobMarker(out, { ...job, pid: null, state });
    },
    kill: () => writeJobMarker(out, { ...job, pid: unusedPid, state: 'Running' }),
    close: () => server.close(),
  };
}

const trainingStatus: JobStatus = {
  state: 'Training',
  reason: '',
  generation: 3,
  trainersReady: 1,
  trainersWanted: 2,
  trainersMax: 8,
  progress: {
    stage: 1,
    stages: 3,
    stageName: 'block5',
    epochInStage: 2,
    epochsInStage: 12,
    step: 100,
    stepInEpoch: 14,
    stepsInEpoch: 24,
    phase: 'compute',
    loss: 0.4312,
    accuracy: 0.875,
    hasValidation: true,
    validationLoss: 0.5,
    validationAccuracy: 0.85,
    samplesPerSecond: 320,
    pace: 320,
    paceUnit: 'samples',
    remainingSeconds: 83,
    ratio: 0.41,
    metrics: { loss: 0.4312, accuracy: 0.875, validationLoss: 0.5, validationAccuracy: 0.85 },
  },
};
