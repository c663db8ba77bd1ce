// The nats-server beside a trainer, through which other trainers send it gradients. It stores nothing, has random
// passwords, and never outlives its trainer.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { addressOf } from '@thaw/common/environment/address.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { trainerServerConfig } from '@thaw/common/network/broker-config.ts';
import { awaitExit } from '@thaw/common/system/await-exit.ts';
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

interface Listener {
  readonly port: number;
  readonly password: string;
}

export interface LocalServer {
  /** Peers publish here, with mutual TLS if there are certificates. */
  readonly peers: Listener;
  /** The trainer subscribes here, on loopback and without TLS. This password must not be given to peers. */
  readonly inbox: Listener;
  /** Resolves when the process has exited or is given up. */
  stop(): Promise<void>;
}

/**
 * Reads the configuration from stdin, so the passwords are in no file. Stdin closes when the trainer exits, even if it is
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
/**
 * Settings of the Go runtime. One thread keeps up with a trainer, and more threads cost more CPU time per byte. The
 * server allocates a buffer for every frame, so it collects garbage only at a fixed limit. The limit is four times the
 * bytes that flow control lets peers send at once, and half of the memory that a trainer's pod requests for the server.
 */
const runtimeSettings = { GOMAXPROCS: '1', GOGC: 'off', GOMEMLIMIT: '64MiB' };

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
  const passwords = { trainer: randomPassword(), inbox: randomPassword() };
  // The process is detached, so that Ctrl-C does not stop it while the trainer finishes its step.
  const child = spawn('/bin/sh', ['-c', wrapperScript, 'sh', file], {
    env: { ...runtimeSettings, ...options.env },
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
  const stop = async (): Promise<void> => {
    child.stdin.end();
    await awaitExit(child, exited);
  };
  child.stdin.write(`${trainerServerConfig({ ...options, passwords })}\n`);
  const deadline = setTimeout(stop, startMilliseconds);
  const ports = await new Promise<Record<'client' | 'websocket', number> | null>((resolve) => {
    const found = new Map<string, number>();
    const log = createInterface({ input: child.stderr }).on('close', () => resolve(null));
    // Destroying the pipe of a server that is given up does not close its reader.
    child.stderr.once('close', () => resolve(null));
    log.on('line', (line) => {
      lastLine = line;
      const [, listener, port] = /Listening for (client|websocket) .*:(\d+)$/.exec(line) ?? [];
      if (listener) found.set(listener, Number(port));
      const [client, websocket] = [found.get('client'), found.get('websocket')];
      if (client && websocket) resolve({ client, websocket });
    });
  });
  clearTimeout(deadline);
  if (ports) {
    const peers = { port: ports.client, password: passwords.trainer };
    return { peers, inbox: { port: ports.websocket, password: passwords.inbox }, stop };
  }
  await stop();
  const { sparePorts = 0 } = options;
  if (sparePorts > 0 && lastLine.includes('address already in use')) {
    return startLocalServer({ ...options, port: options.port + 1, sparePorts: sparePorts - 1 });
  }
  throw new ThawError('BrokerLost', `nats-server did not start: ${lastLine}`);
}

function randomPassword(): string {
  return randomBytes(24).toString('base64url');
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch {
    // The server has exited too.
  }
}
