// Creates every gRPC server (the coordinator's, and trainers' blob servers) with the same limits, keepalive and
// authorization. With certificates, it requires mutual TLS. It suits bulk downloads only: uploads are limited to 64 KiB
// per round trip, which no option changes.

import { promisify } from 'node:util';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { Certificates } from '../../certificates/read-certificates.ts';
import { listenWithRetries } from '../../environment/listen-with-retries.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { messageBytesMax } from '../message-size.ts';
import { type CallerOptions, checkCallers } from './check-callers.ts';

export interface Access extends Omit<CallerOptions, 'isSecured'> {
  /** The server's own certificates; null: connections are not encrypted. */
  readonly certificates: Certificates | null;
}

export interface RunningServer {
  readonly port: number;
  /** Stops accepting calls, waits for open ones, and force-closes those that remain after the timeout. */
  close(milliseconds: number): Promise<void>;
}

/** Starts a server. `address`: host:port; port 0 takes a free one. `add` adds the services. */
export async function startServer(
  address: string,
  access: Access,
  add: (server: Server) => void,
): Promise<RunningServer> {
  const isSecured = access.certificates !== null;
  const server = new Server({
    interceptors: [checkCallers({ ...access, isSecured })],
    'grpc.max_receive_message_length': messageBytesMax,
    'grpc.max_send_message_length': messageBytesMax,
    'grpc.keepalive_time_ms': 10_000,
    'grpc.keepalive_timeout_ms': 5000,
  });
  add(server);
  const port = await bind(server, address, serverCredentials(access.certificates));
  return { port, close: (milliseconds) => shutDown(server, milliseconds) };
}

async function bind(server: Server, address: string, credentials: ServerCredentials): Promise<number> {
  const binding = () => promisify(server.bindAsync.bind(server))(address, credentials);
  return listenWithRetries(binding).catch((cause: Error) => {
    throw new ThawError('SettingInvalid', `cannot listen on ${address}: ${cause.message}`, { cause });
  });
}

function serverCredentials(certificates: Certificates | null): ServerCredentials {
  if (!certificates) return ServerCredentials.createInsecure();
  const { ca, cert, key } = certificates;
  const pair = { cert_chain: Buffer.from(cert), private_key: Buffer.from(key) };
  return ServerCredentials.createSsl(Buffer.from(ca), [pair], true);
}

function shutDown(server: Server, milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    const forceTimer = setTimeout(() => server.forceShutdown(), milliseconds);
    server.tryShutdown(() => {
      clearTimeout(forceTimer);
      resolve();
    });
  });
}
