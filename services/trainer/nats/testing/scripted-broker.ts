// A broker on loopback that says what a test wants, which a real one cannot be made to.

import { on, once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import tls from 'node:tls';
import type { KeyPair } from '@thaw/common/certificates/make-certificates.ts';

/** Listens until the test ends, with TLS where it has keys. Clients ping only when the test moves its timers on. */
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
  /** Waits for these words, and returns all that has come since the last call. */
  const hear = async (last: string): Promise<string> => {
    while (!heard.endsWith(last)) await once(socket, 'data');
    const all = heard;
    heard = '';
    return all;
  };
  /** Takes the client in, for messages of 20,000 bytes, and returns what it has said for that. */
  const greet = async (): Promise<string> => {
    socket.write('INFO {"max_payload":20000}\r\n');
    const hello = await hear('PING\r\n');
    socket.write('PONG\r\n');
    return hello;
  };
  return { socket, hear, greet };
}
