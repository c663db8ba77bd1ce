// Read-only HTTP server for the live page. On the loopback interface it accepts only loopback host names, to prevent
// DNS rebinding.

import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response';
import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { type HttpServer, httpApp, startHttpServer } from '@thaw/common/http/http-server.ts';
import { foreignHost } from '@thaw/common/http/local-host.ts';
import { isSameSecret } from '@thaw/common/wire/same-secret.ts';
import { livePolicy } from './live-page.ts';
import type { Watcher } from './watchers.ts';

export interface PageServerOptions {
  /** Address to listen on, as host:port; port 0 takes a free one. */
  readonly listen: string;
  /** The query parameter `token` that a request needs. Null in a pod, whose loopback interface has no other users. */
  readonly token: string | null;
  readonly document: () => Promise<string>;
  /**
   * Called when a client subscribes to updates. `closed` resolves on disconnect. Returns a rejection reason, or null.
   */
  readonly watch: (watcher: Watcher, closed: Promise<void>) => string | null;
}

const eventStream = { 'content-type': 'text/event-stream' };

/** Starts the server. Throws SettingInvalid when the address cannot be listened on. */
export function startPageServer({ listen, token, document, watch }: PageServerOptions): Promise<HttpServer> {
  const isLocal = isLoopback(hostOf(listen));
  const app = httpApp({ 'content-security-policy': livePolicy, 'cross-origin-resource-policy': 'same-origin' });
  app.use(async ({ req, text }, next) => {
    if (req.method !== 'GET' && req.method !== 'HEAD')
      return text(`found ${req.method}; expected GET or HEAD: this page is read-only\n`, 405, { allow: 'GET, HEAD' });
    const foreign = isLocal ? foreignHost(req.header('host')) : null;
    if (foreign !== null) return text(`${foreign}\n`, 403);
    if (token === null || isSameSecret(req.query('token') ?? '', token)) return next();
    return text('found no valid token; expected the URL that `thaw run` or `thaw status` prints\n', 403);
  });
  app.get('/', async ({ html }) => html(await document()));
  app.get('/updates', ({ req, env: { outgoing }, body, text }) => {
    if (req.method === 'HEAD') return body(null, 200, eventStream);
    const problem = watch(outgoing, new Promise((resolve) => outgoing.once('close', resolve)));
    if (problem !== null) return text(`${problem}\n`, 503);
    outgoing.writeHead(200, eventStream).flushHeaders();
    return RESPONSE_ALREADY_SENT;
  });
  app.notFound(({ text }) => text('not found; the page is at /\n', 404));
  app.onError(({ message }, { text }) => text(`the page cannot be shown: ${message}\n`, 500));
  return startHttpServer(app, { listen, what: 'the live page' });
}
