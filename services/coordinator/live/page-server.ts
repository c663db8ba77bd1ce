// Read-only HTTP server for the live page. On the loopback interface it accepts only loopback host names, to prevent
// DNS rebinding.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { listenOn } from '@thaw/common/environment/http-listen.ts';
import { foreignHost } from '@thaw/common/environment/local-host.ts';
import { livePolicy } from './live-page.ts';
import type { Watcher } from './watchers.ts';

export interface PageServerOptions {
  /** Address to listen on, as host:port; port 0 takes a free one. */
  readonly listen: string;
  readonly document: () => Promise<string>;
  /**
   * Called when a client subscribes to updates. `closed` resolves on disconnect. Returns a rejection reason, or null.
   */
  readonly watch: (watcher: Watcher, closed: Promise<void>) => string | null;
}

export interface PageServer {
  readonly port: number;
  /** Stops the server after a short grace period for watchers to read the last update. */
  close(): Promise<void>;
}

const closingMilliseconds = 500;

const headers = {
  'content-security-policy': livePolicy,
  'cache-control': 'no-store',
  // Without this header, a proxy such as nginx would hold updates back until its buffers are full.
  'x-accel-buffering': 'no',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
} as const;

/** Starts the server. Throws SettingInvalid when the address cannot be listened on. */
export async function startPageServer(options: PageServerOptions): Promise<PageServer> {
  const { listen } = options;
  const isLocal = isLoopback(hostOf(listen));
  const server = createServer((request, response) => {
    const refusal = refusalOf(request, isLocal);
    if (refusal) return respond(response, refusal);
    serve(options, request, response).catch(({ message }: Error) => {
      if (response.headersSent) response.destroy();
      else respond(response, { status: 500, text: `the page cannot be shown: ${message}` });
    });
  });
  const port = await listenOn(server, listen, 'the live page');
  return {
    port,
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeIdleConnections();
      const forceTimer = setTimeout(() => server.closeAllConnections(), closingMilliseconds);
      await closed;
      clearTimeout(forceTimer);
    },
  };
}

interface Refusal {
  readonly status: number;
  readonly text: string;
}

function refusalOf({ method, headers: { host } }: IncomingMessage, isLocal: boolean): Refusal | null {
  if (method !== 'GET' && method !== 'HEAD') {
    return { status: 405, text: `found ${method}; expected GET or HEAD: this page is read-only` };
  }
  const foreign = isLocal ? foreignHost(host) : null;
  return foreign === null ? null : { status: 403, text: foreign };
}

async function serve(options: PageServerOptions, { url, method }: IncomingMessage, response: ServerResponse) {
  const [path] = (url ?? '').split('?', 1);
  if (path === '/') {
    const text = await options.document();
    response.writeHead(200, { ...headers, 'content-type': 'text/html; charset=utf-8' }).end(text);
  } else if (path === '/updates') {
    const type = { 'content-type': 'text/event-stream' };
    if (method === 'HEAD') return void response.writeHead(200, { ...headers, ...type }).end();
    const closed = new Promise<void>((resolve) => response.once('close', resolve));
    const problem = options.watch(response, closed);
    if (problem !== null) return respond(response, { status: 503, text: problem });
    response.writeHead(200, { ...headers, ...type }).flushHeaders();
  } else respond(response, { status: 404, text: 'not found; the page is at /' });
}

function respond(response: ServerResponse, { status, text }: Refusal): void {
  const allow = status === 405 ? { allow: 'GET, HEAD' } : {};
  response.writeHead(status, { ...headers, ...allow, 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`);
}
