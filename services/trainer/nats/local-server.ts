// The nats-server beside a trainer, through which other trainers send it gradients. It stores nothing, has one user
// with a random password, and never outlives its trainer.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { addressOf } from '@thaw/common/environment/address.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { trainerServerConfig } from '@thaw/common/network/broker-config.ts';
import { natsServerPath } from '../../setup/locations.mjs';

export interface LocalServerOptions {
  readonly uid: string;
  readonly host: string;
  /** 0 takes a free port. */
  readonly port: number;
  /** How many following ports to try if `port` is taken, as by another trainer of this machine. */
  readonly sparePorts?: number;
  /** Folder with the trainer's certificates; null: connections are not encrypted. */
  readonly certificates: string | null;
  readonly isPlaintextAllowed: boolean;
  /** The environment in which nats-server is found and started. */
  readonly env: NodeJS.ProcessEnv;
}

export interface LocalServer {
  readonly port: number;
  readonly password: string;
  /** Resolves when the process has exited. */
  stop(): Promise<void>;
}

/**
 * Reads the configuration from stdin, so the password is in no file. Stdin closes when the trainer exits, even if it is
 * killed, and the shell then kills the server.
 */
const wrapperScript = `
read -r config
printf '%s\\n' "$config" | "$1" -c /dev/stdin &
exec 2>&-
read -r _
kill -9 $!
wait
`;
const startMilliseconds = 10_000;
/** A trainer reads from one socket, which two threads keep full. More threads cost more CPU time per byte. */
const threads = 2;

/** Throws AccessDenied, SetupMissing, or BrokerLost with the server's last log line. */
export async function startLocalServer(options: LocalServerOptions): Promise<LocalServer> {
  const { host, certificates, isPlaintextAllowed } = options;
  requireSafeListening({
    listen: addressOf(host, options.port),
    hasCertificates: certificates !== null,
    isPlaintextAllowed,
  });
  const file = natsServerPath(options.env);
  if (!file) throw new ThawError('SetupMissing', 'nats-server was not found; run `thaw doctor`');
  const password = randomBytes(24).toString('base64url');
  // The process is detached, so that Ctrl-C does not stop it while the trainer finishes its step.
  const child = spawn('/bin/sh', ['-c', wrapperScript, 'sh', file], {
    env: { GOMAXPROCS: String(threads), ...options.env },
    stdio: ['pipe', 'ignore', 'pipe'],
    detached: true,
  });
  let lastLine = 'no output';
  const note = ({ message }: Error): void => {
    lastLine = message;
  };
  child.on('error', note).stdin.on('error', note);
  // If the shell itself is killed, the server must not stay behind with the port.
  child.once('exit', (_status, signal) => signal && killGroup(child.pid as number));
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const stop = (): Promise<void> => {
    child.stdin.end();
    return exited;
  };
  child.stdin.write(`${trainerServerConfig({ ...options, password })}\n`);
  const deadline = setTimeout(stop, startMilliseconds);
  const port = await new Promise<number | null>((resolve) => {
    const log = createInterface({ input: child.stderr }).on('close', () => resolve(null));
    log.on('line', (line) => {
      lastLine = line;
      const [, listening] = /Listening for client connections on .*:(\d+)$/.exec(line) ?? [];
      if (listening) resolve(Number(listening));
    });
  });
  clearTimeout(deadline);
  if (port !== null) return { port, password, stop };
  await stop();
  const { sparePorts = 0 } = options;
  if (sparePorts > 0 && lastLine.includes('address already in use')) {
    return startLocalServer({ ...options, port: options.port + 1, sparePorts: sparePorts - 1 });
  }
  throw new ThawError('BrokerLost', `nats-server did not start: ${lastLine}`);
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch {
    // The server has exited too.
  }
}
