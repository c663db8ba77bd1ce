// A test server that acts as the metrics endpoint named in a log.

import type { TestContext } from 'node:test';
import { serveHttp } from '../../../test/support/loopback-server.ts';

/** Serves this text until the test is over, and returns the address. Without a text it hangs up. */
export function serveMetrics(context: TestContext, text?: string): Promise<string> {
  return serveHttp(context, (_, response) => (text ? response.end(text) : response.destroy()));
}
