// Serves a process's /metrics in Prometheus text format, /healthz (liveness) and /ready (readiness).

import { createServer } from 'node:http';
import { collectDefaultMetrics, Registry } from 'prom-client';
import { localDialAddress } from '../environment/address.ts';
import { listenOn } from '../environment/http-listen.ts';

export interface MetricsServer {
  readonly port: number;
  /** The server's address, host:port, for programs on the same machine. */
  readonly address: string;
  close(): Promise<void>;
}

export interface MetricsServerOptions {
  readonly registry: Registry;
  /** Address to listen on, host:port; port 0 takes a free one. */
  readonly listen: string;
  /** The reason why the process is unhealthy, or null. */
  readonly unhealthy?: () => string | null;
  /** The reason why the process is not ready, or null. Default: `unhealthy`. */
  readonly unready?: () => string | null;
}

/**
 * Creates a registry with Node's default metrics (memory, event loop, GC), both as process_… and nodejs_… for standard
 * dashboards and with a thaw_ prefix. `labels` are added to every metric.
 */
export function createRegistry(labels: Readonly<Record<string, string>> = {}): Registry {
  const registry = new Registry();
  registry.setDefaultLabels(labels);
  for (const prefix of ['', 'thaw_']) collectDefaultMetrics({ register: registry, prefix });
  return registry;
}

/** Starts the server. Throws SettingInvalid when the address cannot be listened on. */
export async function startMetricsServer(options: MetricsServerOptions): Promise<MetricsServer> {
  const { registry, listen, unhealthy = () => null, unready = unhealthy } = options;
  const server = createServer(async (request, response) => {
    const respond = (code: number, body: string, type = 'text/plain; charset=utf-8') =>
      response.writeHead(code, { 'content-type': type }).end(body);
    const state = (reason: string | null) => respond(reason === null ? 200 : 503, `${reason ?? 'ok'}\n`);
    // The path of a scrape may be followed by parameters.
    const [path] = (request.url ?? '').split('?', 1);
    if (path === '/metrics') respond(200, await registry.metrics(), registry.contentType);
    else if (path === '/healthz') state(unhealthy());
    else if (path === '/ready') state(unready());
    else respond(404, 'not found; the endpoints are /metrics, /healthz and /ready\n');
  });
  const port = await listenOn(server, listen, 'metrics');
  return {
    port,
    address: localDialAddress(listen, port),
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
