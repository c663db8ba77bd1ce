// Runs a Hono app on one of this process's ports.

import { createServer } from 'node:http';
import { getRequestListener, type HttpBindings } from '@hono/node-server';
import { Hono, type MiddlewareHandler } from 'hono';
import { localDialAddress } from '../environment/address.ts';
import { listenOn } from '../environment/http-listen.ts';

/** Handlers find Node's request and response in `env`. */
export type HttpEnv = { Bindings: HttpBindings };

export interface HttpServerOptions {
  /** host:port; port 0 takes a free one. */
  readonly listen: string;
  /** The subject of an error, such as "metrics". */
  readonly what: string;
  /** Whether the open port keeps the process alive. */
  readonly keepsAlive?: boolean;
}

export interface HttpServer {
  readonly port: number;
  /** host:port for programs on the same machine. */
  readonly address: string;
  /** Stops listening at once. Open requests get `graceMilliseconds` to finish, from the end of `draining` on. */
  close(graceMilliseconds?: number, draining?: Promise<unknown>): Promise<void>;
}

/** Creates an app whose responses are private: no browser caches them, guesses their type or reveals their URL. */
export function httpApp(headers: Readonly<Record<string, string>> = {}): Hono<HttpEnv> {
  const all = Object.entries({
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    // Without this header, a proxy such as nginx would hold events back until its buffers are full.
    'x-accel-buffering': 'no',
    ...headers,
  });
  const setHeaders: MiddlewareHandler<HttpEnv> = ({ env: { outgoing } }, next) => {
    for (const [name, value] of all) outgoing.setHeader(name, value);
    return next();
  };
  return new Hono<HttpEnv>().use(setHeaders);
}

/** Throws SettingInvalid if the address cannot be listened on. */
export async function startHttpServer(app: Hono<HttpEnv>, options: HttpServerOptions): Promise<HttpServer> {
  const { listen, what, keepsAlive } = options;
  // The adapter would replace the global Request and Response, which fetch() needs, and close a refused upload's
  // connection before its client has read the reason.
  const adapter = { hostname: 'localhost', overrideGlobalObjects: false, autoCleanupIncoming: false };
  const server = createServer(getRequestListener(app.fetch, adapter));
  const port = await listenOn(server, listen, what);
  if (keepsAlive) server.ref();
  return {
    port,
    address: localDialAddress(listen, port),
    async close(graceMilliseconds = 0, draining = undefined) {
      const closed = new Promise((resolve) => server.close(resolve));
      await draining;
      server.closeIdleConnections();
      const forcing = setTimeout(() => server.closeAllConnections(), graceMilliseconds);
      await closed;
      clearTimeout(forcing);
    },
  };
}
