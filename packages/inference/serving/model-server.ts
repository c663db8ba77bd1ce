// HTTP server for a trained model, with API endpoints and a demo page at /. access.ts decides who may use
// it, and uploads.ts limits the memory of its requests.

import type { IncomingMessage } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { localDialAddress } from '@thaw/common/environment/address.ts';
import { withIpv4Fallback } from '@thaw/common/environment/ipv4-fallback.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type HttpEnv, httpApp, startHttpServer } from '@thaw/common/http/http-server.ts';
import { callbackGauges } from '@thaw/common/metrics/callback-metrics.ts';
import { createRegistry, healthResponse, metricsResponse } from '@thaw/common/metrics/metrics-server.ts';
import type { Context } from 'hono';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { Counter, Histogram, type Registry } from 'prom-client';
import { type AccessOptions, accessRules, type Refuse } from './access.ts';
import { chatError, chatErrorResponse, isOpenAiPath } from './chat/chat-errors.ts';
import { errorResponse, type HttpResponse, type StreamedResponse } from './http-responses.ts';
import { type ServedModel, servingPage } from './serving-page.ts';

/** An API endpoint. */
export interface Endpoint {
  readonly path: string;
  /** Description of the expected POST body; absent for GET endpoints. */
  readonly wanted?: string;
  /** `signal` aborts when the client disconnects. */
  serve(request: IncomingMessage, signal: AbortSignal): Promise<HttpResponse | StreamedResponse>;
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

export interface ModelServerOptions extends OpenModel, AccessOptions {}

export interface ModelServer {
  /** host:port for local clients. */
  readonly address: string;
  /** Routes new requests to another model. Resolves once the previous model is drained and closed. */
  replace(model: OpenModel): Promise<void>;
  close(): Promise<void>;
}

/** Time that a replaced model gets to finish its requests. */
const drainMilliseconds = 300_000;
/** Time that clients get to read their responses when the server stops. */
const closingMilliseconds = 1000;

interface ServingMetrics {
  /** Records a response with its HTTP status. */
  recordResponse(status: number, samples: number, seconds: number): void;
}

/** Throws SettingInvalid if the address cannot be bound. */
export async function startModelServer(options: ModelServerOptions): Promise<ModelServer> {
  const registry = createRegistry();
  let current = servingStateOf(options);
  let isClosed = false;
  const metrics = servingMetrics(registry, () => current.route.waiting());

  const serve = async (context: Context<HttpEnv>): Promise<Response> => {
    const { endpoints, notFound, requests } = current;
    const { method, url } = context.req;
    const { pathname: path } = new URL(url);
    const endpoint = endpoints.find((one) => one.path === path);
    if (!endpoint) return refuse(context, 404, notFound);
    const { wanted } = endpoint;
    if (wanted === undefined ? method !== 'GET' && method !== 'HEAD' : method !== 'POST') {
      context.header('allow', wanted === undefined ? 'GET, HEAD' : 'POST');
      return refuse(context, 405, `found ${method}; expected ${wanted === undefined ? 'GET' : `POST with ${wanted}`}`);
    }
    const [began, disconnect] = [performance.now(), new AbortController()];
    context.env.outgoing.once('close', () => disconnect.abort());
    const replying = endpoint
      .serve(context.env.incoming, disconnect.signal)
      .catch((thrown: unknown) => (isOpenAiPath(path) ? chatErrorResponse : errorResponse)(toThawError(thrown)));
    const ended = replying.then(async (reply) => {
      const { status, samples = 0 } = 'ended' in reply ? await reply.ended : reply;
      if (method === 'POST') metrics.recordResponse(status, samples, (performance.now() - began) / 1000);
      requests.delete(ended);
    });
    requests.add(ended);
    return responseOf(context, await replying);
  };

  const app = httpApp()
    .use(...accessRules(options, refuse))
    .get('/', ({ html }) => html(current.page.html, 200, { 'content-security-policy': current.page.policy }))
    .get('/healthz', (context) => healthResponse(context, current.route.unhealthy()))
    .get('/metrics', (context) => metricsResponse(context, registry))
    .all('*', serve);
  const listen = withIpv4Fallback(options.listen);
  const server = await startHttpServer(app, { listen, what: 'the model', keepsAlive: true });
  return {
    address: localDialAddress(options.listen, server.port),
    async replace(model) {
      if (isClosed) return model.route.close();
      const former = current;
      current = servingStateOf(model);
      await Promise.race([Promise.all(former.requests), delay(drainMilliseconds, undefined, { ref: false })]);
      await former.route.close();
    },
    close() {
      isClosed = true;
      return server.close(closingMilliseconds, current.route.close());
    },
  };
}

const refuse: Refuse = (context, status, error) =>
  responseOf(context, isOpenAiPath(context.req.path) ? chatError(status, error) : { status, body: { error } });

function responseOf(context: Context<HttpEnv>, reply: HttpResponse | StreamedResponse): Response {
  if ('events' in reply) return context.body(reply.events, 200, { 'content-type': 'text/event-stream' });
  const { status, body } = reply;
  if (status === 503) context.header('retry-after', '1');
  if (status === 408) context.header('connection', 'close');
  const type = { 'content-type': 'application/json' };
  return context.body(`${JSON.stringify(body)}\n`, status as ContentfulStatusCode, type);
}

/** Returns a model's endpoints, page and set of in-flight requests. */
function servingStateOf({ result, route }: OpenModel) {
  const endpoints = [route, ...(route.others ?? [])];
  const named = endpoints.map(({ path, wanted }) => (wanted === undefined ? path : `POST ${path}`));
  const notFound = `not found; the endpoints are ${named.join(', ')}, /, /healthz and /metrics`;
  return { route, page: servingPage(result), endpoints, notFound, requests: new Set<Promise<void>>() };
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
