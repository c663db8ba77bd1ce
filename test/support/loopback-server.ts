// Starts a test's server on a free loopback port, and closes it when the test ends.

import { once } from 'node:events';
import { createServer as createWebServer, type RequestListener } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';

type Owner = { after(work: () => unknown): void };

/** Returns host:port. An HTTP server also closes its open connections at the end. */
export async function listenOnLoopback(
  owner: Owner,
  server: Server & { closeAllConnections?(): void },
): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  owner.after(() => server.close().closeAllConnections?.());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Serves HTTP. Returns host:port. */
export function serveHttp(owner: Owner, listener: RequestListener): Promise<string> {
  return listenOnLoopback(owner, createWebServer(listener));
}

/** Returns a host:port at which every connection is closed immediately. */
export function hangingUpServer(owner: Owner): Promise<string> {
  const server = createServer((socket) => socket.destroy());
  return listenOnLoopback(owner, server);
}
