// Runs one child process of a run. The child has its own process group, so that Ctrl-C reaches only the launcher, which
// then stops its children in order. A child exits when its stdin closes.

import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import os from 'node:os';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { awaitExit } from '@thaw/common/system/await-exit.ts';
import { memoryRemedy, watchOomKills } from '@thaw/common/system/oom-kills.ts';
import type { Spawn } from '@thaw/terminal/command/world.ts';

export interface ChildOptions {
  /** Name of the process in logs and messages: coordinator, trainer-0, nats-server. */
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** Describes the memory shortage if the kernel's OOM killer ended the process. */
  readonly shortMemory?: string | null;
  /** Set if the process is still there, long after it was killed. */
  readonly isUnkillable?: true;
}

export interface Child {
  readonly name: string;
  readonly pid: number;
  /** Calls the handler with each line of the process' stdout, in order. */
  onLine(handler: (line: string) => void): void;
  /** Calls the handler with each line of the process' stderr, in order. */
  onErrorLine(handler: (line: string) => void): void;
  /** Writes one line to the process' stdin. */
  writeLine(line: string): void;
  readonly exited: Promise<Exit>;
  readonly exit: Exit | null;
  /** Appends the buffered stderr lines, and all later ones, to a file. */
  copyStderr(file: string): void;
  /** The newest lines of the process' stderr. */
  lastLines(): readonly string[];
  /** The line of stderr that names an uncaught error; without one, the newest three lines. */
  errorSummary(): string;
  /** Sends `signal` (default: SIGTERM), then SIGKILL after `milliseconds`. Resolves when the process has exited or is given up. */
  stop(milliseconds: number, signal?: NodeJS.Signals): Promise<void>;
}

const lastLinesMax = 20;

export const spawnDetached: Spawn = (command, args, env) => spawn(command, args, { env, detached: true });

export function startChild(options: ChildOptions, start = spawnDetached): Child {
  const process = start(options.command, options.args, options.env);
  const describeOomKill = watchOomKills();
  let isKilled = false;
  let exit: Exit | null = null;
  let resolveExited = (_exit: Exit): void => undefined;
  const exited = new Promise<Exit>((resolve) => {
    resolveExited = resolve;
  });
  const ended = (code: number | null, signal: NodeJS.Signals | null, isUnkillable = false): void => {
    const mayBeOomKill = !isKilled && signalOf({ code, signal }) === 'SIGKILL';
    exit ??= {
      code,
      signal,
      shortMemory: mayBeOomKill ? describeOomKill() : null,
      ...(isUnkillable && { isUnkillable }),
    };
    process.stdin.destroy();
    resolveExited(exit);
  };
  process.once('error', () => ended(null, null));
  process.once('close', (code, signal) => ended(code, signal));
  // A descendant that cannot be killed keeps the pipes open.
  process.once('exit', (code, signal) => void awaitExit(process, exited).then(() => ended(code, signal)));
  // The pipe breaks when the child exits, and the exit status reports the cause.
  process.stdin.on('error', () => undefined);
  const { lines, copyStderr, onErrorLine } = captureStderr(process);
  const output = createInterface({ input: process.stdout });
  return {
    name: options.name,
    pid: process.pid ?? 0,
    onLine: (handler) => void output.on('line', handler),
    onErrorLine,
    writeLine: (line) => void process.stdin.write(`${line}\n`),
    exited,
    get exit() {
      return exit;
    },
    copyStderr,
    lastLines: () => [...lines],
    errorSummary: () => lines.findLast((line) => /^\w*Error\b.*: /.test(line)) ?? lines.slice(-3).join(' / '),
    async stop(milliseconds, signal = 'SIGTERM') {
      if (exit) return;
      process.kill(signal);
      await Promise.race([exited, delay(milliseconds, undefined, { ref: false })]);
      if (!exit) {
        isKilled = true;
        killGroup(process.pid);
      }
      if (!(await awaitExit(process, exited))) ended(null, 'SIGKILL', true);
    },
  };
}

function captureStderr(process: ChildProcessByStdio<Writable, Readable, Readable>) {
  const lines: string[] = [];
  let copy: Writable | undefined;
  const reader = createInterface({ input: process.stderr }).on('line', (line) => {
    lines.push(line);
    if (lines.length > lastLinesMax) lines.shift();
    copy?.write(`${line}\n`);
  });
  process.once('close', () => copy?.end());
  return {
    lines,
    onErrorLine: (handler: (line: string) => void): void => void reader.on('line', handler),
    copyStderr(file: string): void {
      copy = createWriteStream(file, { flags: 'a' }).on('error', () => undefined);
      for (const line of lines) copy.write(`${line}\n`);
    },
  };
}

/** Kills the child's process group. */
function killGroup(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
  }
}

/** If a signal kills a shell's child, the shell exits with this number plus the signal number. */
const shellSignalBase = 128;

function signalOf({ code, signal }: Exit): string | null {
  const number = (code ?? 0) - shellSignalBase;
  return signal ?? Object.entries(os.constants.signals).find(([, value]) => value === number)?.[0] ?? null;
}

/** Describes an exit: `exited with code 1` or `was killed by SIGKILL`, with the details of an OOM kill. */
export function describeExit(exit: Exit): string {
  if (exit.isUnkillable) return 'did not exit after SIGKILL, and probably hangs in a driver';
  const signal = signalOf(exit);
  if (signal !== null) return `was killed by ${signal}${exit.shortMemory ? `: ${exit.shortMemory}` : ''}`;
  return exit.code === null ? 'could not be started' : `exited with code ${exit.code}`;
}

/** Returns the error for losing an essential process: OutOfMemory after an OOM kill, otherwise the code `defaultCode`. */
export function processLostError(
  exit: Exit | null,
  defaultCode: ErrorCode,
  how: string,
): { code: ErrorCode; message: string } {
  if (!exit?.shortMemory) return { code: defaultCode, message: how };
  return { code: 'OutOfMemory', message: `${how}; ${memoryRemedy}` };
}
