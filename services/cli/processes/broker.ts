// Starts the nats-server of one run: on a free port, its files in the job's own folder, synced on every write.
// nats-server does not watch its stdin, so a few lines of shell do that for it and end it when the launcher is gone.
// They also keep two servers from the same files, which nats-server does not do by itself.

import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { addressOf, dialled, isLoopback } from '@thaw/common/environment/address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type BrokerUser, brokerConfig, type JobAccount, userName } from '@thaw/common/network/broker-config.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { natsServerPath } from '../../setup/locations.mjs';
import { type Child, type ChildOptions, describeExit, lossOf } from './child.ts';

export interface BrokerOptions {
  /** Starts a child process that is ended with the run. */
  readonly start: (options: ChildOptions) => Child;
  /** Folder of the broker's own files; made when it is not there. */
  readonly directory: string;
  readonly logFile: string;
  /** Uid of the job. */
  readonly uid: string;
  /** Host that the broker listens on, without brackets. */
  readonly host: string;
  /** Folder of certificates; null: connections are not encrypted. */
  readonly certificates: string | null;
  readonly env: NodeJS.ProcessEnv;
  /** Port of a broker that is started again, whose address clients know; a free one otherwise. */
  readonly port?: number;
}

export interface Broker {
  readonly child: Child;
  readonly port: number;
  /** Addresses for each user, with a password: nats://USER:PASSWORD@HOST:PORT, or tls://… */
  readonly urls: Readonly<Record<BrokerUser, string>>;
}

/** How long a start may take, including the wait for the end of a broker before. */
const startMilliseconds = 15_000;
const pollMilliseconds = 20;

/**
 * The shell's program. It runs all arguments but the first until they end, or until stdin is closed: then the launcher
 * is gone, and the broker stays a while longer, so that the others can end in order. A command that takes the run up
 * meanwhile waits for that end: the first argument is a file that the broker keeps locked as long as it runs.
 */
const guard = `
trap '' HUP
exec 9>"$1"
shift
flock -n 9 || { echo 'the nats-server of an earlier run still has the files' >&2; flock 9 || exit; }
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

/** Starts the broker. Throws SetupMissing, BrokerLost, or what `start` throws. */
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
    const args = ['-c', guard, 'sh', `${directory}.lock`, file, '-c', config, '--ports_file_dir', ports];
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
 * The environment of a broker with few threads. Between processes of one machine it passes on little more than where
 * their vectors lie. On every core, its threads spend more time on waking each other than that takes, and trainers want
 * the cores.
 */
export function withFewThreads(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { GOMAXPROCS: `${Math.ceil(os.availableParallelism() / 4)}`, ...env };
}

const passwordBytes = 24;
const secretMode = 0o600;

/**
 * The passwords of the job's users. They are the same for every nats-server of the folder, so that one that is started
 * again knows its clients.
 */
async function openPasswords(file: string): Promise<JobAccount['passwords']> {
  const held = await readFile(file, 'utf8').catch(() => null);
  if (held !== null) return JSON.parse(held) as JobAccount['passwords'];
  const password = (): string => randomBytes(passwordBytes).toString('base64url');
  const passwords = { coordinator: password(), trainer: password() };
  await writeFile(file, JSON.stringify(passwords), { mode: secretMode });
  return passwords;
}

interface Place {
  readonly host: string;
  readonly port: number;
  readonly isSecured: boolean;
}

function urlsOf({ uid, passwords }: JobAccount, { host, port, isSecured }: Place): Broker['urls'] {
  const url = (user: BrokerUser, at: string): string =>
    `${isSecured ? 'tls' : 'nats'}://${userName(uid, user)}:${passwords[user]}@${at}`;
  // The coordinator is on the same machine as the broker.
  const address = addressOf(host, port);
  return { coordinator: url('coordinator', dialled(address, port)), trainer: url('trainer', address) };
}

async function urlOf(child: Child, directory: string): Promise<string> {
  const until = performance.now() + startMilliseconds;
  while (performance.now() < until && !child.exit) {
    const [name] = await readdir(directory);
    const url = name === undefined ? null : firstUrl(await readFile(path.join(directory, name), 'utf8'));
    if (url) return url;
    await delay(pollMilliseconds);
  }
  const how = child.exit ? describeExit(child.exit) : `did not say its port within ${startMilliseconds / 1000} s`;
  await child.stop(0);
  const { code, message } = lossOf(child.exit, 'BrokerLost', `nats-server ${how}: ${child.lastLines().join(' / ')}`);
  throw new ThawError(code, message);
}

/** The address in a file that may not be whole yet; null as long as it is not. */
function firstUrl(text: string): string | null {
  try {
    return (JSON.parse(text) as { nats?: string[] }).nats?.[0] ?? null;
  } catch {
    return null;
  }
}
