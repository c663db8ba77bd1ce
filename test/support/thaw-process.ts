// Runs the CLI as a subprocess and tags its descendants, so that a test can kill a trainer and verify that no process
// or temporary file is left.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { chmod, mkdir, readdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { commandLine } from '../../services/setup/programs.mjs';
import { compileChangedPrograms } from '../../services/setup/set-up.mjs';
import { ownCache } from './own-cache.ts';

export interface ThawOptions {
  readonly cwd: string;
  /** Added to this process's environment. The run has its own cache unless THAW_CACHE selects a shared one. */
  readonly env?: NodeJS.ProcessEnv;
  /** Runs as this user and group; needs root. */
  readonly user?: number;
  /** A wrapper program and its arguments, such as `nsenter …`. */
  readonly through?: readonly string[];
}

export interface Ended {
  readonly status: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  /** Failure details: all of stderr, and the last line of stdout, where --json reports errors. */
  readonly said: string;
  readonly seconds: number;
}

export interface ThawProcess {
  readonly pid: number;
  readonly ended: Promise<Ended>;
  stdout(): string;
  stderr(): string;
  kill(signal: NodeJS.Signals): void;
  /** Living processes of this run besides the command itself. */
  family(): Promise<Relative[]>;
  /** The contents of the run's temporary folder. */
  temporaryFiles(): Promise<string[]>;
}

export interface Relative {
  readonly pid: number;
  readonly role: 'coordinator' | 'trainer' | 'nats-server' | "trainer's nats-server" | 'other';
}

const mark = 'THAW_TEST_RUN';
const pollMilliseconds = 20;

export async function startThaw(args: readonly string[], options: ThawOptions): Promise<ThawProcess> {
  const { cwd, env, user, through = [] } = options;
  await compileChangedPrograms();
  const id = randomBytes(8).toString('hex');
  const own = path.join(cwd, `tmp-${id}`);
  const temporary = path.join(own, 'tmp');
  await mkdir(temporary, { recursive: true });
  await chmod(temporary, 0o777);
  const cache = env?.THAW_CACHE ?? (await ownCache(path.join(own, 'cache')));
  const started = performance.now();
  const [command, ...rest] = [...through, process.execPath, commandLine, ...args];
  const child = spawn(command as string, rest, {
    cwd,
    env: {
      ...process.env,
      NO_COLOR: '1',
      // Tiny models are fastest on one trainer, but tests and benchmarks want the group that they ask for.
      THAW_USE_ALL_TRAINERS: '1',
      AWS_EC2_METADATA_DISABLED: 'true',
      ...env,
      THAW_CACHE: cache,
      TMPDIR: temporary,
      [mark]: id,
    },
    stdio: ['ignore', 'pipe', 'pipe'],
    ...(user !== undefined && { uid: user, gid: user }),
  });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  const ended = new Promise<Ended>((resolve) => {
    child.once('close', (status, signal) => {
      const said = `${stderr}${stdout.trimEnd().split('\n').at(-1)}`;
      resolve({ status, signal, stdout, stderr, said, seconds: (performance.now() - started) / 1000 });
    });
  });
  const pid = child.pid as number;
  return {
    pid,
    ended,
    stdout: () => stdout,
    stderr: () => stderr,
    kill: (signal) => void child.kill(signal),
    family: async () => marked(`${mark}=${id}`, pid),
    temporaryFiles: () => readdir(temporary),
  };
}

export async function runThaw(args: readonly string[], options: ThawOptions): Promise<Ended> {
  return (await startThaw(args, options)).ended;
}

/** Runs a command that must succeed, and returns its stdout. */
export async function thawOutput(args: readonly string[], options: ThawOptions): Promise<string> {
  const { status, stdout, said } = await runThaw(args, options);
  assert.equal(status, 0, said);
  return stdout;
}

/** Waits for a condition. Throws if the process exits or ten minutes pass first. */
export async function until<T>(thaw: ThawProcess, what: () => Promise<T | undefined> | T | undefined): Promise<T> {
  let over: Ended | null = null;
  void thaw.ended.then((ended) => {
    over = ended;
  });
  const latest = performance.now() + 600_000;
  for (;;) {
    const found = await what();
    if (found !== undefined && found !== false) return found;
    if (over) throw new Error(`thaw exited before the condition was met: ${JSON.stringify(over)}`);
    if (performance.now() > latest)
      throw new Error(`timed out waiting for the condition; last output: ${thaw.stdout().slice(-500)}`);
    await delay(pollMilliseconds);
  }
}

/** kill -9 of the command and everything that it started, until nothing of it is left that could write. */
export async function killAll(thaw: ThawProcess): Promise<Ended> {
  thaw.kill('SIGKILL');
  await killUntilGone(thaw.family);
  return await thaw.ended;
}

/** Kills the processes that were started with THAW_TEST_RUN=`id`, and their descendants. Waits until all are gone. */
export function killMarked(id: string): Promise<void> {
  return killUntilGone(async () => markedProcesses(id));
}

export function markedProcesses(id: string): Relative[] {
  return marked(`${mark}=${id}`, process.pid);
}

async function killUntilGone(living: () => Promise<Relative[]>): Promise<void> {
  for (let left = await living(); left.length > 0; left = await living()) {
    for (const { pid } of left) killIfThere(pid);
    await delay(pollMilliseconds);
  }
}

/** Ignores a process that has already exited. */
function killIfThere(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}

/** Events of a run with --json, by kind. */
export function eventsOf(stdout: string): { readonly kind: string; readonly [field: string]: unknown }[] {
  const lines = stdout.slice(0, stdout.lastIndexOf('\n') + 1).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as { kind: string });
}

/** Reads synchronously: tests poll many times a second, and an async read would cost more. */
function marked(text: string, except: number): Relative[] {
  const found: Relative[] = [];
  for (const name of readdirSync('/proc')) {
    const pid = Number(name);
    if (!Number.isInteger(pid) || pid === except) continue;
    if (!textIn(`/proc/${pid}/environ`).includes(`${text}\0`)) continue;
    const command = textIn(`/proc/${pid}/cmdline`);
    if (command !== '') found.push({ pid, role: roleOf(command) });
  }
  return found;
}

/** The file's text; none where its process has ended. */
function textIn(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}

function roleOf(command: string): Relative['role'] {
  if (command.includes('/coordinator.cjs')) return 'coordinator';
  if (command.includes('/trainer.cjs')) return 'trainer';
  if (!command.split('\0')[0]?.endsWith('nats-server')) return 'other';
  return command.includes('/dev/stdin') ? "trainer's nats-server" : 'nats-server';
}
