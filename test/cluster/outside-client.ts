// An ordinary client without credentials, which ports.cluster.ts runs in a pod: `node … HOST PORT…` prints each port's
// replies as JSON. The pod has no checkout, so this file imports only Node's modules.

import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

/** Each field has the first bytes that the server sent, or "" if it ended the connection without any. */
export interface Replies {
  readonly http: string;
  readonly nats: string;
  /** Bytes after a TLS handshake without a client certificate. */
  readonly tls: string;
}

/** `closed`: nothing listens on the pod's address. `timeout`: packets are dropped, or the server keeps waiting. */
export type Outcome = Replies | 'closed' | 'timeout';

const replyMilliseconds = 20_000;
const [host = '', ...ports] = process.argv.slice(1);

async function outcomeOf(port: number): Promise<Outcome> {
  const get = `GET / HTTP/1.1\r\nHost: ${host}:${port}\r\n\r\n`;
  try {
    const http = await firstReply(connect(port, host), get);
    const nats = await firstReply(connect(port, host), 'CONNECT {}\r\nPING\r\n');
    // gRPC and NATS servers send the first bytes, and an HTTPS server waits for the request.
    const secure = connectTls({ host, port, rejectUnauthorized: false, ALPNProtocols: ['h2', 'http/1.1'] });
    return { http, nats, tls: await firstReply(secure, get) };
  } catch (outcome) {
    if (outcome === 'closed' || outcome === 'timeout') return outcome;
    throw outcome;
  }
}

function firstReply(socket: Socket, request: string): Promise<string> {
  return new Promise<string>((resolve, reject) => {
    socket.setTimeout(replyMilliseconds, () => reject('timeout'));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => (code === 'ECONNREFUSED' ? reject('closed') : resolve('')));
    socket.once('data', (data) => resolve(data.toString('latin1')));
    socket.once('close', () => resolve(''));
    socket.write(request);
  }).finally(() => socket.destroy());
}

console.log(JSON.stringify(await Promise.all(ports.map((port) => outcomeOf(Number(port))))));
