// Serves a process's /metrics in Prometheus text format, /healthz (liveness) and /ready (readiness).

import type { Context } from 'hono';
import { collectDefaultMetrics, Registry } from 'prom-client';
import { type HttpServer, httpApp, startHttpServer } from '../http/http-server.ts';

export type MetricsServer = HttpServer;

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
export function startMetricsServer(options: MetricsServerOptions): Promise<MetricsServer> {
  const { registry, listen, unhealthy = () => null, unready = unhealthy } = options;
  const app = httpApp()
    .get('/metrics', (context) => metricsResponse(context, registry))
    .get('/healthz', (context) => healthResponse(context, unhealthy()))
    .get('/ready', (context) => healthResponse(context, unready()))
    .notFound(({ text }) => text('not found; the endpoints are /metrics, /healthz and /ready\n', 404));
  return startHttpServer(app, { listen, what: 'metrics' });
}

export async function metricsResponse(context: Context, registry: Registry): Promise<Response> {
  return context.body(await registry.metrics(), 200, { 'content-type': registry.contentType });
}

/** `problem` is null if all is well. */
export function healthResponse(context: Context, problem: string | null): Response {
  return context.text(`${problem ?? 'ok'}\n`, problem === null ? 200 : 503);
}
