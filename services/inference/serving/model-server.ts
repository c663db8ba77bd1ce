// HTTP server for a trained model, with API endpoints and a demo page at /. Oversized and excess requests are rejected
// before they consume memory.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { hostOf, isLoopback, localDialAddress } from '@thaw/common/environment/address.ts';
import { listenOn } from '@thaw/common/environment/http-listen.ts';
import { withIpv4Fallback } from '@thaw/common/environment/ipv4-fallback.ts';
import { foreignHost } from '@thaw/common/environment/local-host.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { callbackGauges } from '@thaw/common/metrics/callback-metrics.ts';
import { createRegistry } from '@thaw/common/metrics/metrics-server.ts';
import { Counter, Histogram, type Registry } from 'prom-client';
import { chatError, chatErrorResponse, isOpenAiPath } from './chat/chat-errors.ts';
import { handlePreflight, isPreflight, setCorsHeaders } from './cors.ts';
import { errorResponse, type HttpResponse, headers, sendJson } from './http-responses.ts';
import { type ServedModel, type ServedPage, servingPage } from './serving-page.ts';

/** An API endpoint. */
export interface Endpoint {
  readonly path: string;
  /** Description of the expected POST body; absent for GET endpoints. */
  readonly wanted?: string;
  /** Sends the response and returns it for the metrics. Throws only if nothing has been sent yet. */
  serve(request: IncomingMessage, response: ServerResponse): Promise<HttpResponse>;
}

/** A model's main endpoint. */
export interface Route extends Endpoint {
  /** Additional endpoints of the same model. */
  readonly others?: readonly Endpoint[];
  /** Number of samples or prompts queued or in progress. */
  waiting(): number;
  /** Why the model is unavailable, or null if it is healthy. */
  unhealthy(): string | null;
  close(): Promise<void>;
}

/** A model that is ready to serve. */
export interface OpenModel {
  readonly result: ServedModel;
  readonly route: Route;
}

export interface ModelServerOptions extends OpenModel {
  /** host:port; port 0 takes a free one. */
  readonly listen: string;
  /** Allowed CORS origins; "*" allows all. */
  readonly origins?: readonly string[];
}

export interface ModelServer {
  /** host:port for local clients. */
  readonly address: string;
  /** Routes new requests to another model. Resolves once the previous model is drained and closed. */
  replace(model: OpenModel): Promise<void>;
  close(): Promise<void>;
}

/** Time that a replaced model gets to finish its requests. */
const drainMilliseconds = 300_000;

interface ServingMetrics {
  /** Records a response with its HTTP status. */
  recordResponse(status: number, samples: number, seconds: number): void;
}

/** Throws SettingInvalid if the address cannot be bound. */
export async function startModelServer(options: ModelServerOptions): Promise<ModelServer> {
  const { listen, origins = [] } = options;
  const isLocal = isLoopback(hostOf(listen));
  const registry = createRegistry();
  let current = servingStateOf(options);
  const metrics = servingMetrics(registry, () => current.route.waiting());

  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { route, page, endpoints, notFound } = current;
    const [path = ''] = (request.url ?? '').split('?', 1);
    const endpoint = endpoints.find((one) => one.path === path);
    const refuse = (status: number, error: string): void =>
      sendJson(response, isOpenAiPath(path) ? chatError(status, error) : { status, body: { error } });
    const isReading = request.method === 'GET' || request.method === 'HEAD';
    const foreign = isLocal ? foreignHost(request.headers.host) : null;
    if (foreign !== null) return refuse(403, foreign);
    setCorsHeaders(request, response, origins);
    if (endpoint && isPreflight(request)) return handlePreflight(request, response, origins);
    if (path === '/' && isReading) return sendPage(response, page);
    if (path === '/healthz' && isReading) return sendHealth(response, route.unhealthy());
    if (path === '/metrics' && isReading) return send(response, registry.contentType, await registry.metrics());
    if (!endpoint) return refuse(404, notFound);
    const { wanted } = endpoint;
    if (wanted === undefined ? !isReading : request.method !== 'POST') {
      response.setHeader('allow', wanted === undefined ? 'GET, HEAD' : 'POST');
      return refuse(405, `found ${request.method}; expected ${wanted === undefined ? 'GET' : `POST with ${wanted}`}`);
    }
    const began = performance.now();
    const { status, samples = 0 } = await endpoint.serve(request, response).catch((thrown: unknown) => {
      const refusal = (isOpenAiPath(path) ? chatErrorResponse : errorResponse)(toThawError(thrown));
      sendJson(response, refusal);
      return refusal;
    });
    if (!isReading) metrics.recordResponse(status, samples, (performance.now() - began) / 1000);
  };

  const server = createServer((request, response) => {
    const { requests } = current;
    const served = serve(request, response).catch(() => void response.destroy());
    requests.add(served);
    void served.then(() => requests.delete(served));
  });
  const port = await listenOn(server, withIpv4Fallback(listen), 'the model');
  server.ref();
  return {
    address: localDialAddress(listen, port),
    async replace(model) {
      if (!server.listening) return model.route.close();
      const former = current;
      current = servingStateOf(model);
      await Promise.race([Promise.all(former.requests), delay(drainMilliseconds, undefined, { ref: false })]);
      await former.route.close();
    },
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      await current.route.close();
      server.closeIdleConnections();
      const forceCloseTimer = setTimeout(() => server.closeAllConnections(), 1000);
      await closed;
      clearTimeout(forceCloseTimer);
    },
  };
}

/** Returns a model's endpoints, page and set of in-flight requests. */
function servingStateOf({ result, route }: OpenModel) {
  const endpoints = [route, ...(route.others ?? [])];
  const named = endpoints.map(({ path, wanted }) => (wanted === undefined ? path : `POST ${path}`));
  const notFound = `not found; the endpoints are ${named.join(', ')}, /, /healthz and /metrics`;
  return { route, page: servingPage(result), endpoints, notFound, requests: new Set<Promise<void>>() };
}

function send(response: ServerResponse, type: string, text: string): void {
  response.writeHead(200, { ...headers, 'content-type': type }).end(text);
}

function sendHealth(response: ServerResponse, reason: string | null): void {
  response.writeHead(reason === null ? 200 : 503, { ...headers, 'content-type': 'text/plain; charset=utf-8' });
  response.end(`${reason ?? 'ok'}\n`);
}

function sendPage(response: ServerResponse, { html, policy }: ServedPage): void {
  send(response.setHeader('content-security-policy', policy), 'text/html; charset=utf-8', html);
}

/** Prometheus metrics of `thaw serve`. */
export function servingMetrics(registry: Registry, waiting: () => number): ServingMetrics {
  const registers = [registry];
  callbackGauges(registry)('thaw_serve_waiting_samples', 'Number of samples queued or in progress.', waiting);
  const requests = new Histogram({
    name: 'thaw_serve_request_seconds',
    help: 'Request latency from the first byte to the response, by HTTP status.',
    labelNames: ['status'],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
    registers,
  });
  const processed = new Counter({
    name: 'thaw_serve_samples_total',
    help: 'Total number of samples processed.',
    registers,
  });
  return {
    recordResponse(status, samples, seconds) {
      requests.observe({ status: String(status) }, seconds);
      processed.inc(samples);
    },
  };
}
