// Runs the CLI, as a subprocess or on a job host, and tags its descendants, so that a test can kill a trainer and verify that no process
// or temporary file is left.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { chmod, mkdir, readdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { commandLine } from '../../packages/setup/programs.mjs';
import { compileChangedPrograms } from '../../packages/setup/set-up.mjs';
import { canHost, runOnHost } from './job-host/hosts.ts';
import { ownCache } from './own-cache.ts';

export interface ThawOptions {
  readonly cwd: string;
  /** Added to this process's environment. The run has its own cache unless THAW_CACHE selects a shared one. */
  readonly env?: NodeJS.ProcessEnv;
  /** Gives the command its own processes, instead of a job host (job-host/main.ts). */
  readonly isolated?: boolean;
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

/** Starts a command in its own process. */
export async function startThaw(args: readonly string[], options: ThawOptions): Promise<ThawProcess> {
  const { cwd, user, through = [] } = options;
  const { env, id, temporary } = await prepareCommand(options);
  const started = performance.now();
  const [command, ...rest] = [...through, process.execPath, commandLine, ...args];
  const child = spawn(command as string, rest, {
    cwd,
    env,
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
    child.once('close', (status, signal) => resolve(endedWith({ status, signal, stdout, stderr }, started)));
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

/** Runs a command to its end. Under `npm test`, it runs on a job host unless it needs processes of its own. */
export async function runThaw(args: readonly string[], options: ThawOptions): Promise<Ended> {
  return (await runTracked(args, options)).ended;
}

/** Also returns the command's processes and temporary files that still exist. */
export async function runTracked(
  args: readonly string[],
  options: ThawOptions,
): Promise<{ readonly ended: Ended } & Pick<ThawProcess, 'family' | 'temporaryFiles'>> {
  const { cwd, isolated, user, through } = options;
  if (isolated || user !== undefined || through || !canHost(args, options.env)) {
    const thaw = await startThaw(args, options);
    return { ...thaw, ended: await thaw.ended };
  }
  const { env, id, temporary } = await prepareCommand(options);
  const started = performance.now();
  const reply = await runOnHost({ args, cwd: path.resolve(cwd), env });
  const ended = endedWith({ ...reply, signal: null }, started);
  return { ended, family: async () => markedProcesses(id), temporaryFiles: () => readdir(temporary) };
}

async function prepareCommand({ cwd, env: added }: ThawOptions) {
  await compileChangedPrograms();
  const id = randomBytes(8).toString('hex');
  const own = path.join(cwd, `tmp-${id}`);
  const temporary = path.join(own, 'tmp');
  await mkdir(temporary, { recursive: true });
  await chmod(temporary, 0o777);
  const env = {
    ...process.env,
    NO_COLOR: '1',
    // Tiny models are fastest on one trainer, but tests and benchmarks want the group that they ask for.
    THAW_USE_ALL_TRAINERS: '1',
    AWS_EC2_METADATA_DISABLED: 'true',
    ...added,
    THAW_CACHE: added?.THAW_CACHE ?? (await ownCache(path.join(own, 'cache'))),
    TMPDIR: temporary,
    [mark]: id,
  };
  return { env, id, temporary };
}

function endedWith(end: Omit<Ended, 'said' | 'seconds'>, started: number): Ended {
  const said = `${end.stderr}${end.stdout.trimEnd().split('\n').at(-1)}`;
  return { ...end, said, seconds: (performance.now() - started) / 1000 };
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
