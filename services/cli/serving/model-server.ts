// A finished model over HTTP: programs ask at the addresses of its route, / is a page for people. What is too large or too much is
// refused before it takes memory.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { dialled, hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { everyAddress } from '@thaw/common/environment/every-address.ts';
import { listenOn } from '@thaw/common/environment/http-listen.ts';
import { foreignHost } from '@thaw/common/environment/local-host.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { createRegistry } from '@thaw/common/metrics/metrics-server.ts';
import { chatError, chatRefusalOf, isOfChat } from './chat/chat-errors.ts';
import { type Answer, headers, refusalOf, sendJson } from './http-answers.ts';
import { answerPreflight, isPreflight, nameOrigin } from './other-origins.ts';
import { servingMetrics } from './serving-metrics.ts';
import { type ServedModel, type ServedPage, servingPage } from './serving-page.ts';

/** An address for programs. */
export interface Endpoint {
  readonly path: string;
  /** What a POST holds, in words; absent where the address is only read. */
  readonly wanted?: string;
  /** Sends the answer, and returns it for the metrics. Throws why there is none, unless it has sent something. */
  serve(request: IncomingMessage, response: ServerResponse): Promise<Answer>;
}

/** Where programs ask the model. */
export interface Route extends Endpoint {
  /** Further addresses of the same model. */
  readonly others?: readonly Endpoint[];
  /** Samples or texts that wait or are being answered. */
  waiting(): number;
  /** Why nobody is answered now, in words; null as long as the model works. */
  unhealthy(): string | null;
  close(): Promise<void>;
}

/** A model that is ready to answer. */
export interface OpenModel {
  readonly result: ServedModel;
  readonly route: Route;
}

export interface ModelServerOptions extends OpenModel {
  /** host:port; port 0 takes a free one. */
  readonly listen: string;
  /** Origins whose web pages may ask too, as a browser names them; "*" stands for all. */
  readonly origins?: readonly string[];
}

export interface ModelServer {
  /** host:port for who is on the same machine. */
  readonly address: string;
  /** Answers new requests with another model. Resolves once the former one has answered its own, and is closed. */
  replace(model: OpenModel): Promise<void>;
  close(): Promise<void>;
}

/** How long a model that was replaced may take for the requests that it has. */
const lastRequestsMilliseconds = 300_000;

/** Throws SetupMissing when the address cannot be listened on. */
export async function startModelServer(options: ModelServerOptions): Promise<ModelServer> {
  const { listen, origins = [] } = options;
  const isLocal = isLoopback(hostOf(listen));
  const registry = createRegistry();
  let current = offerOf(options);
  const metrics = servingMetrics(registry, () => current.route.waiting());

  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { route, page, endpoints, places } = current;
    const [path = ''] = (request.url ?? '').split('?', 1);
    const endpoint = endpoints.find((one) => one.path === path);
    const refuse = (status: number, error: string): void =>
      sendJson(response, isOfChat(path) ? chatError(status, error) : { status, body: { error } });
    const isReading = request.method === 'GET' || request.method === 'HEAD';
    const foreign = isLocal ? foreignHost(request.headers.host) : null;
    if (foreign !== null) return refuse(403, foreign);
    nameOrigin(request, response, origins);
    if (endpoint && isPreflight(request)) return answerPreflight(request, response, origins);
    if (path === '/' && isReading) return sendPage(response, page);
    if (path === '/healthz' && isReading) return sendHealth(response, route.unhealthy());
    if (path === '/metrics' && isReading) return send(response, registry.contentType, await registry.metrics());
    if (!endpoint) return refuse(404, places);
    const { wanted } = endpoint;
    if (wanted === undefined ? !isReading : request.method !== 'POST') {
      response.setHeader('allow', wanted === undefined ? 'GET, HEAD' : 'POST');
      return refuse(405, `found ${request.method}; expected ${wanted === undefined ? 'GET' : `POST with ${wanted}`}`);
    }
    const began = performance.now();
    const { status, samples = 0 } = await endpoint.serve(request, response).catch((thrown: unknown) => {
      const refusal = (isOfChat(path) ? chatRefusalOf : refusalOf)(toThawError(thrown));
      sendJson(response, refusal);
      return refusal;
    });
    if (!isReading) metrics.answered(status, samples, (performance.now() - began) / 1000);
  };

  const server = createServer((request, response) => {
    const { requests } = current;
    const served = serve(request, response).catch(() => void response.destroy());
    requests.add(served);
    void served.then(() => requests.delete(served));
  });
  const port = await listenOn(server, everyAddress(listen), 'the model');
  server.ref();
  return {
    address: dialled(listen, port),
    async replace(model) {
      if (!server.listening) return model.route.close();
      const former = current;
      current = offerOf(model);
      await Promise.race([Promise.all(former.requests), delay(lastRequestsMilliseconds, undefined, { ref: false })]);
      await former.route.close();
    },
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      await current.route.close();
      server.closeIdleConnections();
      const cut = setTimeout(() => server.closeAllConnections(), 1000);
      await closed;
      clearTimeout(cut);
    },
  };
}

/** The addresses and the page of one model, and the requests that it is answering. */
function offerOf({ result, route }: OpenModel) {
  const endpoints = [route, ...(route.others ?? [])];
  const named = endpoints.map(({ path, wanted }) => (wanted === undefined ? path : `POST ${path}`));
  const places = `found nothing here; there are ${named.join(', ')}, /, /healthz and /metrics`;
  return { route, page: servingPage(result), endpoints, places, requests: new Set<Promise<void>>() };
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
