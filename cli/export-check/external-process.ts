// Runs an external program for the duration of a callback. The program also exits if Thaw is killed.

import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Child, describeExit, startChild } from '../processes/child.ts';
import type { RuntimeRequest } from './export-runtime.ts';

/** The shell's exit code for "command not found". The check scripts also use it for a missing library. */
export const missingCode = 127;

/** The shell execs the program and leaves a watcher that kills the child's process group when stdin closes. */
const guard = `
exec 3<&0
(while read -r _; do :; done; kill -KILL 0) <&3 >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-
`;

/** Timeout for all prompts, sized for a large model on a slow CPU. */
const workMillisecondsMax = 60 * 60_000;
/** How long to wait for the program's exit after an error. */
const exitMilliseconds = 1000;

/**
 * Starts the program, calls `work` and then kills the program. `work` must throw or return once the child has exited.
 * Returns null if the program is missing. Throws ExportDiffers with the program's last output, or OutOfMemory.
 */
export async function withExternalProcess<T>(
  [name, ...args]: readonly [string, ...string[]],
  { env, signal }: Pick<RuntimeRequest, 'env' | 'signal'>,
  work: (child: Child) => Promise<T>,
): Promise<T | null> {
  signal.throwIfAborted();
  const child = startChild({
    name,
    command: '/bin/sh',
    args: ['-c', guard, 'sh', name, ...args],
    env: withoutSourceSecrets(env),
  });
  const stop = (): Promise<void> => child.stop(0, 'SIGKILL');
  const timeout = AbortSignal.timeout(workMillisecondsMax);
  for (const one of [signal, timeout]) one.addEventListener('abort', stop);
  try {
    return await work(child);
  } catch (cause) {
    const exit = await Promise.race([child.exited, new Promise<void>((done) => setTimeout(done, exitMilliseconds))]);
    signal.throwIfAborted();
    if (timeout.aborted) throw new ThawError('ExportDiffers', `${name} did not finish within an hour`, { cause });
    if (!exit) throw new ThawError('ExportDiffers', `${name}: ${(cause as Error).message}`, { cause });
    if (exit.code === missingCode) return null;
    if (exit.signal === 'SIGKILL') throw new ThawError('OutOfMemory', `${name} ${describeExit(exit)}`, { cause });
    const detail = loadErrorOf(child) ?? child.errorSummary();
    throw new ThawError('ExportDiffers', `${name} ${describeExit(exit)}: ${detail}`, { cause });
  } finally {
    for (const one of [signal, timeout]) one.removeEventListener('abort', stop);
    await stop();
  }
}

/** Returns the log line that explains why the program could not load the model. */
export function loadErrorOf(child: Child): string | undefined {
  return child.lastLines().find((line) => /error loading|template parsing error/.test(line));
}
