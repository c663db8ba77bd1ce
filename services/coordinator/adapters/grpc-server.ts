// The coordinator's gRPC server: Session, Blobs, Samples, Features, Preprocessing, Jobs and the standard health service. With TLS, it
// accepts only client certificates from the same CA. A second, plaintext server listens on the loopback interface and
// serves only the job's status.

import type { ServerUnaryCall, ServerWritableStream, sendUnaryData, UntypedServiceImplementation } from '@grpc/grpc-js';
import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Access, startServer } from '@thaw/common/wire/server/start-server.ts';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FeaturesHandlers } from '@thaw/proto/gen/thaw/v1/Features.ts';
import type { JobsHandlers } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { PreprocessingHandlers } from '@thaw/proto/gen/thaw/v1/Preprocessing.ts';
import type { SamplesHandlers } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SessionHandlers } from '@thaw/proto/gen/thaw/v1/Session.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { loadHealthService, servingStatus } from '@thaw/proto/load-health.ts';
import { callers, viewers } from './callers.ts';

export interface GrpcServices {
  readonly session: SessionHandlers;
  readonly blobs: BlobsHandlers;
  readonly samples: SamplesHandlers;
  readonly features: FeaturesHandlers;
  readonly preprocessing: PreprocessingHandlers;
  readonly jobs: JobsHandlers;
  readonly healthy: () => boolean;
}

export type ServerAccess = Omit<Access, 'rules'>;

export interface GrpcServer {
  readonly port: number;
  /**
   * Shuts down gracefully: rejects new calls, lets open calls finish (so that watchers receive their last update and
   * trainers their refusal), and aborts the rest after closingMilliseconds.
   */
  close(): Promise<void>;
}

/** Grace period for open calls at shutdown. A loaded machine can need several seconds. */
const closingMilliseconds = 5000;

/** Starts the server for trainers, the operator and the command line. `address`: host:port; port 0 takes a free one. */
export async function startGrpcServer(
  address: string,
  services: GrpcServices,
  access: ServerAccess,
): Promise<GrpcServer> {
  const thaw = thawProto();
  const { port, close } = await startServer(address, { ...access, rules: callers }, (server) => {
    server.addService(thaw.Session.service, services.session);
    server.addService(thaw.Blobs.service, services.blobs);
    server.addService(thaw.Samples.service, services.samples);
    server.addService(thaw.Features.service, services.features);
    server.addService(thaw.Preprocessing.service, services.preprocessing);
    server.addService(thaw.Jobs.service, services.jobs);
    server.addService(loadHealthService(), healthService(services.healthy));
  });
  return { port, close: () => close(closingMilliseconds) };
}

/** Starts the read-only server. Throws AccessDenied unless `address` is on the loopback interface. */
export async function startViewServer(
  address: string,
  { jobs, healthy }: Pick<GrpcServices, 'jobs' | 'healthy'>,
  access: Pick<Access, 'job' | 'refused'>,
): Promise<GrpcServer> {
  if (!isLoopback(hostOf(address))) {
    const expected = 'expected a loopback address, because this server has no authentication';
    throw new ThawError('AccessDenied', `THAW_VIEW_LISTEN: found ${address}; ${expected}`);
  }
  const open = { ...access, certificates: null, token: null, rules: viewers };
  const { port, close } = await startServer(address, open, (server) => {
    server.addService(thawProto().Jobs.service, jobs);
    server.addService(loadHealthService(), healthService(healthy));
  });
  return { port, close: () => close(closingMilliseconds) };
}

interface HealthResponse {
  readonly status: number;
}

function healthService(healthy: () => boolean): UntypedServiceImplementation {
  const response = (): HealthResponse => ({ status: healthy() ? servingStatus.serving : servingStatus.notServing });
  return {
    Check: (_call: ServerUnaryCall<unknown, HealthResponse>, reply: sendUnaryData<HealthResponse>) =>
      reply(null, response()),
    // The status changes once, when the process ends and the stream with it.
    Watch: (call: ServerWritableStream<unknown, HealthResponse>) => void call.write(response()),
  };
}
