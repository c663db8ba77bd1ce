// Runs a program that is not Thaw's for the time of some work. It ends with the work, and also when Thaw is killed.

import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Child, describeExit, startChild } from '../processes/child.ts';
import type { Asking } from './export-program.ts';

/** The exit code by which the shell says that it finds no such program, and a script that its library is missing. */
export const missingCode = 127;

/** The shell becomes the program, beside a watcher that ends the child's own process group when stdin is closed. */
const guard = `
exec 3<&0
(while read -r _; do :; done; kill -KILL 0) <&3 >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-
`;

/** Most time that a program gets for all questions, on a slow processor and with a large model. */
const workMillisecondsMax = 60 * 60_000;
/** How long the exit of a program may come after the first sign of it. */
const exitMilliseconds = 1000;

/**
 * `work` has to throw or return once the child has ended. Returns null where the program is missing. Throws
 * ExportDiffers, with the program's last words, or OutOfMemory.
 */
export async function withOutsideProcess<T>(
  [name, ...args]: readonly [string, ...string[]],
  { env, signal }: Pick<Asking, 'env' | 'signal'>,
  work: (child: Child) => Promise<T>,
): Promise<T | null> {
  signal.throwIfAborted();
  const child = startChild({
    ...{ name, command: '/bin/sh', args: ['-c', guard, 'sh', name, ...args] },
    env: withoutSourceSecrets(env),
  });
  const stop = (): Promise<void> => child.stop(0, 'SIGKILL');
  const late = AbortSignal.timeout(workMillisecondsMax);
  for (const one of [signal, late]) one.addEventListener('abort', stop);
  try {
    return await work(child);
  } catch (cause) {
    const exit = await Promise.race([child.exited, new Promise<void>((done) => setTimeout(done, exitMilliseconds))]);
    signal.throwIfAborted();
    if (late.aborted) throw new ThawError('ExportDiffers', `${name} has not answered within an hour`, { cause });
    if (!exit) throw new ThawError('ExportDiffers', `${name}: ${(cause as Error).message}`, { cause });
    if (exit.code === missingCode) return null;
    if (exit.signal === 'SIGKILL') throw new ThawError('OutOfMemory', `${name} ${describeExit(exit)}`, { cause });
    const words = refusalOf(child) ?? child.lastWords();
    throw new ThawError('ExportDiffers', `${name} ${describeExit(exit)}: ${words}`, { cause });
  } finally {
    for (const one of [signal, late]) one.removeEventListener('abort', stop);
    await stop();
  }
}

/** The line in which a program has said why it does not open a model. */
export function refusalOf(child: Child): string | undefined {
  return child.lastLines().find((line) => /error loading|template parsing error/.test(line));
}
