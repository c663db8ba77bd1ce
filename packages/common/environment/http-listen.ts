// Reads an HTTP server's host:port from an environment variable, and starts listening there.

import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ThawError } from '../errors/thaw-error.ts';
import { hostOf, portOf } from './address.ts';
import { withIpv4Fallback } from './ipv4-fallback.ts';
import { listenWithRetries } from './listen-with-retries.ts';

/** The default: a free port that only programs on the same machine reach. */
const anyPort = '127.0.0.1:0';
const portMax = 65_535;
const addressPattern = /^(?:\[[\da-f:.]+\]|[^\s:[\]/]*):(\d{1,5})$/i;

/**
 * Validates a variable's host:port; port 0 picks a free port. `example` appears in the error. Throws SettingInvalid.
 */
export function listenAddress(name: string, text: string | undefined, example: string): string {
  if (!text) return anyPort;
  const [, port] = addressPattern.exec(text) ?? [];
  if (port !== undefined && Number(port) <= portMax) return withIpv4Fallback(text);
  const expected = `host:port, such as ${example}, port 0 to ${portMax}`;
  throw new ThawError('SettingInvalid', `${name}: found "${text}"; expected ${expected}`);
}

/**
 * Starts to listen and returns the port. `what`: the subject of the error, such as "metrics". Connections do not keep
 * the process alive. Throws SettingInvalid.
 */
export async function listenOn(server: Server, listen: string, what: string): Promise<number> {
  const listening = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const done = (): void => {
        server.off('error', failed);
        resolve();
      };
      const failed = (error: Error): void => {
        server.off('listening', done);
        reject(error);
      };
      server.once('error', failed).once('listening', done).listen(portOf(listen), hostOf(listen));
    });
  await listenWithRetries(listening).catch((cause: Error) => {
    const found = `cannot serve ${what} on ${listen}: ${cause.message}`;
    throw new ThawError('SettingInvalid', `${found}; expected an address of this machine and a free port`, { cause });
  });
  server.unref();
  return (server.address() as AddressInfo).port;
}
