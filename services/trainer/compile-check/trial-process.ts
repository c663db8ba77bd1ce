// Runs one trial of a job's compilation check in a child process.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { awaitExit } from '@thaw/common/system/await-exit.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { unkillableError, watchChild } from '@thaw/engine/watchdog/watch-child.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { InputBlock } from '@thaw/training/cache/input-level.ts';
import type { Trial } from '@thaw/training/compile-check/choose-mode.ts';

export interface TrialRequest {
  readonly mode: CompileMode;
  readonly welcome: Welcome__Output;
  /** The file of each of the welcome's digests. */
  readonly files: ReadonlyMap<string, string>;
  readonly cacheDirectory: string;
  /** The samples of the determinism check. */
  readonly block: InputBlock;
}

export type TrialReply = { readonly trial: Trial } | { readonly code: ErrorCode; readonly message: string };

/** The pipe on which the process reports to its watchdog. */
export const activityDescriptor = 4;

/**
 * Settles once the process has ended, and so has released the GPU. Throws TrainerHung if it hangs or cannot be killed.
 * TensorFlow's messages go to this process's stderr.
 */
export async function runTrialProcess(request: TrialRequest, signal: AbortSignal): Promise<Trial> {
  signal.throwIfAborted();
  const child = fork(programFile('trial'), {
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc', 'pipe'],
  });
  const kill = (): void => void child.kill('SIGKILL');
  const closed = once(child, 'close');
  let stopWatching = (): void => undefined;
  let abort = (): void => undefined;
  process.once('exit', kill);
  // Sending fails only if the process has exited.
  child.send(request, () => undefined);
  const { reply, hang } = await new Promise<{ reply?: TrialReply; hang?: string }>((resolve, reject) => {
    child.once('message', (reply: TrialReply) => resolve({ reply }));
    stopWatching = watchChild(child, activityDescriptor, (found) =>
      resolve({ hang: `hung in the compilation check: ${found}` }),
    );
    abort = () => resolve({});
    signal.addEventListener('abort', abort);
    closed.then(() => resolve({}), reject);
  }).finally(() => {
    stopWatching();
    signal.removeEventListener('abort', abort);
    process.off('exit', kill);
    kill();
  });
  if (!(await awaitExit(child, closed))) throw unkillableError('TrainerHung', child, hang);
  if (hang) throw new ThawError('TrainerHung', hang);
  if (reply && 'trial' in reply) return reply.trial;
  if (reply) throw new ThawError(reply.code, reply.message);
  const [status, killedBy] = await closed;
  if (killedBy === 'SIGKILL')
    throw new ThawError('OutOfMemory', 'the compilation check was killed by SIGKILL; give the trainer more memory');
  const how = killedBy ?? `exit status ${status}`;
  throw new ThawError('EngineUnavailable', `TensorFlow crashed with ${how}; its messages are in the trainer's stderr`);
}
