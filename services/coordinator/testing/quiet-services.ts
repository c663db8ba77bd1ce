// Stub coordinator services for testing one service in isolation. The job has no events and accepts every request.

import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { createFeatureService } from '../adapters/feature-service.ts';
import type { GrpcServices } from '../adapters/grpc-server.ts';
import { createJobsService, type JobView } from '../adapters/jobs-service.ts';
import { noBlobs } from './no-blobs.ts';

/** `view`: the parts of the job that a test provides itself. */
export function quietServices(view: Partial<JobView> = {}): GrpcServices {
  return {
    session: { Open: (stream) => stream.end() },
    blobs: noBlobs,
    samples: { Fetch: (call) => call.end() },
    features: createFeatureService(packFolder('/dev/null', () => 0)),
    preprocessing: { Open: (_call, reply) => reply(null, {}), Report: (_call, reply) => reply(null, {}) },
    jobs: createJobsService({
      status: () => ({ name: 'digits' }),
      events: () => ({ lines: [], next: 0 }),
      ended: () => false,
      cancel: () => undefined,
      scale: () => null,
      suspend: () => null,
      resume: () => null,
      exited: () => undefined,
      ...view,
    }),
    healthy: () => true,
  };
}
