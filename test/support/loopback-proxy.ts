// A loopback HTTP proxy for one test. Clients can request nonexistent hosts, and no traffic leaves this machine.

import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import type { TestContext } from 'node:test';

export interface LoopbackProxy {
  readonly url: string;
  /** `GET http://HOST/PATH` and `CONNECT HOST:PORT`, as they came. */
  readonly asked: readonly string[];
}

/** Lets a server listen on a free port until the test ends. */
export async function listeningPort(context: TestContext, server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** `answer` serves every http: URL. CONNECT tunnels go to `port` on this machine. */
export async function loopbackProxy(
  context: TestContext,
  { answer, port = 1 }: { readonly answer: RequestListener; readonly port?: number },
): Promise<LoopbackProxy> {
  const asked: string[] = [];
  const proxy = createServer((request, response) => {
    asked.push(`${request.method} ${request.url}`);
    answer(request, response);
  });
  proxy.on('connect', ({ url }, near: Socket) => {
    asked.push(`CONNECT ${url}`);
    const far = connect(port, '127.0.0.1', () => {
      near.write('HTTP/1.1 200 OK\r\n\r\n');
      near.pipe(far).pipe(near);
    });
    for (const socket of [near, far]) socket.on('error', () => near.destroy());
  });
  return { url: `http://127.0.0.1:${await listeningPort(context, proxy)}`, asked };
}
