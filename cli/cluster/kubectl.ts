// Runs the user's kubectl, which supports all of their authentication methods, proxies and contexts. User input is
// passed as separate arguments, never through a shell. No child process outlives the command.

import { type ChildProcess, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { kubectlSeconds } from '@thaw/common/failures/time-limits.ts';
import { awaitExit } from '@thaw/common/system/await-exit.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { kubectlError } from './kubectl-error.ts';

export interface ClusterTarget {
  /** Defaults to the context's namespace. */
  readonly namespace?: string | undefined;
  /** Defaults to the current context. */
  readonly context?: string | undefined;
}

export interface Kubectl {
  /** Flags that select the same namespace and context, for suggested commands: ` -n team`. */
  readonly flags: string;
  /** Runs kubectl and returns its stdout. Throws AccessDenied, ClusterFailed, JobInvalid or SetupMissing. */
  run(args: readonly string[], options?: CallOptions): Promise<string>;
  /** Starts a kubectl process that runs until it is stopped. */
  start(args: readonly string[]): KubectlProcess;
  /** Stops all calls when the user interrupts. Only cleanup calls may start afterwards. */
  close(): void;
}

export interface CallOptions {
  /** Text for kubectl's stdin. */
  readonly input?: string;
  /** Marks a cleanup call, which is shielded from a second Ctrl-C. */
  readonly isLast?: boolean;
}

export interface KubectlProcess {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves to null after a successful exit or `stop`, otherwise to the error. */
  readonly ended: Promise<ThawError | null>;
  stop(): void;
}

/** After this delay, kubectl's stderr is passed through, because an interactive login prompts there and waits. */
const quietMilliseconds = 2000;
const errorCharactersMax = 64 * 1024;

export function createKubectl(world: Pick<World, 'env' | 'stderr'>, target: ClusterTarget): Kubectl {
  const { namespace, context } = target;
  const targetFlags = [
    ...(namespace === undefined ? [] : [`--namespace=${namespace}`]),
    ...(context === undefined ? [] : [`--context=${context}`]),
  ];
  const spawnKubectl = (args: readonly string[], options: StartOptions): ChildProcess =>
    spawn('kubectl', [...targetFlags, ...args], { env: world.env, ...options });
  const started = new Set<KubectlProcess>();
  let isClosed = false;
  const requireOpen = (): void => {
    if (isClosed) throw new ThawError('Cancelled', 'interrupted by the user');
  };
  return {
    flags: `${namespace === undefined ? '' : ` -n ${shellWord(namespace)}`}${context === undefined ? '' : ` --context ${shellWord(context)}`}`,
    async run(args, { input, isLast = false } = {}) {
      if (!isLast) requireOpen();
      // Without input from Thaw, an interactive login may read from the terminal.
      const stdin = input === undefined ? (isLast ? 'ignore' : 'inherit') : 'pipe';
      // A process in its own session receives no terminal signals.
      const detached = isLast || world.env.THAW_NOHUP === '1';
      const child = spawnKubectl(args, { stdio: [stdin, 'pipe', 'pipe'], detached });
      const printed: Buffer[] = [];
      child.stdout?.on('data', (chunk: Buffer) => printed.push(chunk));
      child.stdin?.on('error', () => undefined).end(input);
      const error = await withinLimit(child, args, waitForExit(child, world.stderr));
      if (error) throw error;
      return Buffer.concat(printed).toString('utf8');
    },
    start(args) {
      requireOpen();
      const child = spawnKubectl(args, { stdio: ['pipe', 'pipe', 'pipe'], detached: true });
      const one = startedChild(child, () => void started.delete(one));
      started.add(one);
      return one;
    },
    close() {
      isClosed = true;
      for (const one of started) one.stop();
    },
  };
}

function startedChild(child: ChildProcess, onExit: () => void): KubectlProcess {
  const { stdin, stdout } = child as ChildProcess & { readonly stdin: Writable; readonly stdout: Readable };
  stdin.on('error', () => undefined);
  let isStopped = false;
  const kill = (): void => void child.kill();
  process.once('exit', kill);
  const ended = waitForExit(child, null).then((error) => {
    process.off('exit', kill);
    onExit();
    return isStopped ? null : error;
  });
  return {
    input: stdin,
    output: stdout,
    ended,
    stop() {
      isStopped = true;
      child.kill();
    },
  };
}

interface StartOptions {
  readonly stdio: ['pipe' | 'ignore' | 'inherit', 'pipe', 'pipe'];
  readonly detached: boolean;
}

/** Waits for a process to exit. `promptStream` receives its stderr if the process is slow. */
function waitForExit(child: ChildProcess, promptStream: NodeJS.WriteStream | null): Promise<ThawError | null> {
  let stderrText = '';
  let isShown = false;
  const show = setTimeout(() => {
    isShown = true;
    promptStream?.write(stderrText);
  }, quietMilliseconds);
  child.stderr?.on('data', (chunk: Buffer) => {
    stderrText = (stderrText + chunk.toString('utf8')).slice(-errorCharactersMax);
    if (isShown) promptStream?.write(chunk);
  });
  return new Promise((resolve) => {
    child.once('error', (cause: NodeJS.ErrnoException) => {
      clearTimeout(show);
      resolve(notStarted(cause));
    });
    child.once('close', (code, signal) => {
      clearTimeout(show);
      resolve(code === 0 ? null : kubectlError(stderrText, signal ?? `exit code ${code}`));
    });
  });
}

async function withinLimit(
  child: ChildProcess,
  [verb]: readonly string[],
  ended: Promise<ThawError | null>,
): Promise<ThawError | null> {
  if (await awaitExit(child, ended, kubectlSeconds)) return ended;
  child.kill('SIGKILL');
  const found = `\`kubectl ${verb}\` did not finish within ${kubectlSeconds / 60} minutes`;
  return new ThawError('ClusterFailed', `${found}; check the connection to the cluster, and pods that are terminating`);
}

function notStarted(cause: NodeJS.ErrnoException): ThawError {
  const found = cause.code === 'ENOENT' ? 'kubectl was not found' : `kubectl cannot be started: ${cause.message}`;
  const remedy = 'expected it in PATH; to install it, see kubernetes.io/docs/tasks/tools';
  return new ThawError('SetupMissing', `${found}; ${remedy}`, { cause });
}

/** Lists objects with `kubectl get`. */
export async function listObjects<T>(kubectl: Kubectl, kind: string, ...flags: string[]): Promise<T[]> {
  return (JSON.parse(await kubectl.run(['get', kind, ...flags, '--output=json'])) as { items: T[] }).items;
}
