// Runs one trial of a job's compilation check in a child process.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { InputBlock } from '../cache/input-level.ts';
import type { Trial } from './choose-mode.ts';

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

/** Settles once the process has ended, and so has released the GPU. TensorFlow's messages go to this process's stderr. */
export async function runTrialProcess(request: TrialRequest, signal: AbortSignal): Promise<Trial> {
  signal.throwIfAborted();
  const child = fork(programFile('trial'), {
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  const kill = (): void => void child.kill('SIGKILL');
  const replies: TrialReply[] = [];
  child.once('message', (reply: TrialReply) => {
    replies.push(reply);
    kill();
  });
  signal.addEventListener('abort', kill);
  process.once('exit', kill);
  // Sending fails only if the process has exited.
  child.send(request, () => undefined);
  const [status, killedBy] = await once(child, 'close').finally(() => {
    signal.removeEventListener('abort', kill);
    process.off('exit', kill);
  });
  const [reply] = replies;
  if (reply && 'trial' in reply) return reply.trial;
  if (reply) throw new ThawError(reply.code, reply.message);
  if (killedBy === 'SIGKILL')
    throw new ThawError('OutOfMemory', 'the compilation check was killed by SIGKILL; give the trainer more memory');
  const how = killedBy ?? `exit status ${status}`;
  throw new ThawError('EngineUnavailable', `TensorFlow crashed with ${how}; its messages are in the trainer's stderr`);
}
