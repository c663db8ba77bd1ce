// Starts a run's nats-server on a free port, with its store in the job's folder, synced on every write. nats-server
// neither watches its stdin nor locks its store, so a shell wrapper stops it when the launcher exits and prevents two
// servers from sharing the store.

import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { addressOf, isLoopback, localDialAddress } from '@thaw/common/environment/address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type BrokerUser, brokerConfig, type JobAccount, userName } from '@thaw/common/network/broker-config.ts';
import { parseServerAddress, type ServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { natsServerPath } from '../../packages/setup/locations.mjs';
import { type Child, type ChildOptions, describeExit, processLostError } from './child.ts';

export interface BrokerOptions {
  /** Starts a child process that is stopped with the run. */
  readonly start: (options: ChildOptions) => Child;
  /** The broker's store directory, created if missing. */
  readonly directory: string;
  readonly logFile: string;
  /** UID of the job. */
  readonly uid: string;
  /** Host that the broker listens on, without brackets. */
  readonly host: string;
  /** Certificate folder, or null for unencrypted connections. */
  readonly certificates: string | null;
  readonly env: NodeJS.ProcessEnv;
  /** The port to reuse after a restart, which clients already know. Default: a free port. */
  readonly port?: number;
}

export interface Broker {
  readonly child: Child;
  readonly port: number;
  /** The URL of each user, with its password: nats://USER:PASSWORD@HOST:PORT, or tls://… */
  readonly urls: Readonly<Record<BrokerUser, string>>;
}

/** Startup timeout, including the wait for a previous broker to exit. */
const startMilliseconds = 15_000;
const pollMilliseconds = 20;

/**
 * The shell wrapper. Its first argument is a lock file, and the rest is the command to run. When stdin closes, the
 * launcher has exited, and the broker stays up three more seconds so that the other processes can shut down gracefully.
 * A run that resumes meanwhile waits for the lock.
 */
const wrapperScript = `
trap '' HUP
exec 9>"$1"
shift
flock -n 9 || { echo 'the nats-server of an earlier run still holds the lock' >&2; flock 9 || exit; }
exec 3<&0
"$@" </dev/null &
child=$!
trap 'kill "$child"' TERM
(while read -r _; do :; done; sleep 3; kill "$child") <&3 9>&- 2>/dev/null &
watch=$!
exec 3<&-
wait "$child"
status=$?
while kill -0 "$child" 2>/dev/null; do wait "$child"; status=$?; done
kill "$watch" 2>/dev/null
exit "$status"
`;

/** Starts the broker. Throws SetupMissing, BrokerLost, or any error from `start`. */
export async function startBroker(options: BrokerOptions): Promise<Broker> {
  const { start, directory, logFile, env, uid, host, certificates } = options;
  const file = natsServerPath(env);
  if (!file) throw new ThawError('SetupMissing', 'nats-server was not found; run `thaw doctor`');
  await mkdir(directory, { recursive: true });
  const config = path.join(directory, 'nats.conf');
  const job = { uid, passwords: await openPasswords(path.join(directory, 'passwords.json')) };
  const text = brokerConfig({ host, port: options.port ?? null, directory, logFile, jobs: [job], certificates });
  await rm(config, { force: true });
  await writeFile(config, text, { mode: secretMode });
  const ports = await mkdtemp(path.join(directory, 'ports-'));
  try {
    const args = ['-c', wrapperScript, 'sh', `${directory}.lock`, file, '-c', config, '--ports_file_dir', ports];
    const child = start({
      name: 'nats-server',
      command: '/bin/sh',
      args,
      env: isLoopback(host) ? withFewThreads(env) : env,
    });
    const { port } = parseServerAddress(await urlOf(child, ports));
    return { child, port, urls: urlsOf(job, { host, port, isSecured: certificates !== null }) };
  } finally {
    await rm(ports, { recursive: true, force: true });
  }
}

/**
 * Limits the broker's threads. Within one machine, its messages carry little more than the locations of vectors. With a
 * thread per core, wake-ups would cost more than forwarding, and would take CPU time from the trainers.
 */
export function withFewThreads(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { GOMAXPROCS: `${Math.ceil(os.availableParallelism() / 4)}`, ...env };
}

const passwordBytes = 24;
const secretMode = 0o600;

/**
 * Reads or creates the passwords of the job's users. They are stored so that a restarted broker accepts the same
 * clients.
 */
async function openPasswords(file: string): Promise<JobAccount['passwords']> {
  const stored = await readFile(file, 'utf8').catch(() => null);
  if (stored !== null) return JSON.parse(stored) as JobAccount['passwords'];
  const password = (): string => randomBytes(passwordBytes).toString('base64url');
  const passwords = { coordinator: password(), trainer: password() };
  await writeFile(file, JSON.stringify(passwords), { mode: secretMode });
  return passwords;
}

function urlsOf(
  { uid, passwords }: JobAccount,
  { host, port, isSecured }: Omit<ServerAddress, 'credentials'>,
): Broker['urls'] {
  const url = (user: BrokerUser, at: string): string =>
    `${isSecured ? 'tls' : 'nats'}://${userName(uid, user)}:${passwords[user]}@${at}`;
  // The coordinator is on the same machine as the broker.
  const address = addressOf(host, port);
  return { coordinator: url('coordinator', localDialAddress(address, port)), trainer: url('trainer', address) };
}

async function urlOf(child: Child, directory: string): Promise<string> {
  const until = performance.now() + startMilliseconds;
  while (performance.now() < until && !child.exit) {
    const [name] = await readdir(directory);
    const url = name === undefined ? null : firstUrl(await readFile(path.join(directory, name), 'utf8'));
    if (url) return url;
    await delay(pollMilliseconds);
  }
  const how = child.exit ? describeExit(child.exit) : `did not report its port within ${startMilliseconds / 1000} s`;
  await child.stop(0);
  const { code, message } = processLostError(
    child.exit,
    'BrokerLost',
    `nats-server ${how}: ${child.lastLines().join(' / ')}`,
  );
  throw new ThawError(code, message);
}

/** Returns the URL in a ports file, or null if the file is still incomplete. */
function firstUrl(text: string): string | null {
  try {
    return (JSON.parse(text) as { nats?: string[] }).nats?.[0] ?? null;
  } catch {
    return null;
  }
}
