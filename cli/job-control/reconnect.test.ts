import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import { startGrpcServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { callCoordinator } from './running-job.ts';

test('a failed connection to a coordinator does not block the next connection to the same address', async (context) => {
  const services = quietServices({ status: () => ({ uid: 'new' }) });
  const gone = await startGrpcServer('127.0.0.1:0', services, openAccess);
  await gone.close();
  const address = `127.0.0.1:${gone.port}`;
  const isRequested = (): Promise<JobStatus__Output> => {
    const jobs = connectJobs(address);
    context.after(() => jobs.close());
    return callCoordinator((options, done) => jobs.get({}, options, done));
  };
  await assert.rejects(isRequested(), { code: 'NotRunning' });
  const server = await startGrpcServer(address, services, openAccess);
  context.after(() => server.close());
  assert.equal((await isRequested()).uid, 'new');
});
