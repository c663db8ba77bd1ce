// A test server that acts as the metrics endpoint named in a log.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

/** Serves this text until the test is over, and returns the address. Without a text it hangs up. */
export async function serveMetrics(context: TestContext, text?: string): Promise<string> {
  const server = createServer((_, response) => (text ? response.end(text) : response.destroy())).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
