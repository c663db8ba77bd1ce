// Runs the CLI as a child process, so that the API has the same features, limits, messages and Ctrl-C behavior.

import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { type ErrorCode, errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from './thaw-error.ts';

/** Options that every API function accepts. */
export interface CommonOptions {
  /** Base directory for relative paths. Default: the working directory of this process. */
  readonly cwd?: string;
  /** Additional environment variables, such as THAW_CACHE or HF_TOKEN (docs/environment.md). */
  readonly env?: Readonly<Record<string, string>>;
  /** Stops the work gracefully, like Ctrl-C. */
  readonly signal?: AbortSignal;
}

export interface Command {
  /** Streams the lines of stdout. */
  lines(): AsyncIterable<string>;
  /** Resolves when the process exits with status 0. Otherwise rejects with the error that it printed to stderr. */
  ended: Promise<void>;
  /** Asks the process to stop gracefully, like Ctrl-C, and discards its remaining output. */
  end(): void;
}

const stderrCharactersMax = 20_000;

export function startCommand(args: readonly string[], { cwd, env, signal }: CommonOptions): Command {
  const [program, ...programArgs] = thawCommand();
  const child = spawn(program as string, [...programArgs, ...args], {
    cwd,
    // The child's stdin closes when this process exits for any reason, which makes the child exit too.
    env: { ...process.env, ...env, THAW_ENDS_WITH_STDIN: '1' },
    stdio: ['pipe', 'pipe', 'pipe'],
  }) as ChildProcessByStdio<Writable, Readable, Readable>;
  child.stdin.on('error', () => undefined); // the child has already exited
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-stderrCharactersMax);
  });
  const interrupt = (): void => void child.kill('SIGINT');
  signal?.addEventListener('abort', interrupt, { once: true });
  if (signal?.aborted) interrupt();
  const ended = new Promise<void>((resolve, reject) => {
    child.once('error', (cause) =>
      reject(new ThawError('Internal', `cannot start ${program}: ${cause.message}`, { cause })),
    );
    child.once('close', (status) => {
      signal?.removeEventListener('abort', interrupt);
      if (signal?.aborted) reject(new ThawError('Cancelled', 'aborted by the signal', { cause: signal.reason }));
      else if (status === 0) resolve();
      else reject(parseError(stderr));
    });
  });
  ended.catch(() => undefined); // callers that await it still get the rejection
  return {
    lines: () => createInterface({ input: child.stdout, crlfDelay: Number.POSITIVE_INFINITY }),
    ended,
    end() {
      interrupt();
      child.stdout.resume(); // unread output would block its exit
    },
  };
}

/** Returns the packaged CLI next to this file or, in a checkout, the script that also installs dependencies. */
function thawCommand(): readonly string[] {
  const packed = fileURLToPath(new URL('./thaw.cjs', import.meta.url));
  return existsSync(packed) ? [process.execPath, packed] : [fileURLToPath(new URL('../../thaw', import.meta.url))];
}

/** Parses the `error [CODE] message` that the CLI prints last. */
function parseError(stderr: string): ThawError {
  const [, code = '', message = ''] = /(?:^|\n)error \[(\w+)\] ([\s\S]*)$/.exec(stderr) ?? [];
  if (Object.hasOwn(errorCatalogue, code)) return new ThawError(code as ErrorCode, message.trim());
  return new ThawError('Internal', stderr.trim() || 'the command failed without an error message');
}
