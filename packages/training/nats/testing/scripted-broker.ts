// A fake loopback broker that sends scripted responses, which a real broker cannot be made to do.

import { on, once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import tls from 'node:tls';
import type { KeyPair } from '@thaw/common/certificates/make-certificates.ts';

/** Listens until the test ends, with TLS if `keys` is given. Clients ping only when the test advances its timers. */
export async function scriptedBroker(context: TestContext, keys?: KeyPair) {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const server = (keys ? tls.createServer(keys) : createServer()).listen(0, '127.0.0.1');
  const sockets: Socket[] = [];
  const event = keys ? 'secureConnection' : 'connection';
  server.on(event, (socket: Socket) => sockets.push(socket.on('error', () => undefined)));
  const coming = on(server, event);
  await once(server, 'listening');
  context.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Waits for the next connection. */
    next: async () => lineOf((await coming.next()).value[0]),
  };
}

function lineOf(socket: Socket) {
  let heard = '';
  socket.on('data', (bytes) => {
    heard += bytes;
  });
  /** Waits until the input ends with `last`, and returns everything received since the previous call. */
  const hear = async (last: string): Promise<string> => {
    while (!heard.endsWith(last)) await once(socket, 'data');
    const all = heard;
    heard = '';
    return all;
  };
  /** Completes the handshake with a max_payload of 20,000 bytes, and returns the client's side of it. */
  const greet = async (): Promise<string> => {
    socket.write('INFO {"max_payload":20000}\r\n');
    const hello = await hear('PING\r\n');
    socket.write('PONG\r\n');
    return hello;
  };
  return { socket, hear, greet };
}
