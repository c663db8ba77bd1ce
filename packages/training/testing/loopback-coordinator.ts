// A loopback coordinator with handlers supplied by a test. It closes when the test ends.

import type { TestContext } from 'node:test';
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { thawProto } from '@thaw/proto/load.ts';

type Service = 'Session' | 'Blobs' | 'Samples' | 'Features';

/** Serves some of a coordinator's services. Returns host:port. */
export async function coordinatorWith(
  context: TestContext,
  services: Partial<Record<Service, UntypedServiceImplementation>>,
): Promise<string> {
  const proto = thawProto();
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules: callers }, (started) => {
    for (const [name, handlers] of Object.entries(services))
      started.addService(proto[name as Service].service, handlers);
  });
  context.after(() => server.close(0));
  return `127.0.0.1:${server.port}`;
}
