// Restarts a command in its own session, so that it survives the terminal and writes its output to a log file.

import { spawn } from 'node:child_process';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import { markOutputs } from '@thaw/results/output-marks.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';

const option = '--detach';

/** The outcome of starting. If the command exited early, `status` is its exit status and `output` is what it printed. */
export type Detached =
  | { readonly isUnderWay: true }
  | { readonly isUnderWay: false; readonly status: number; readonly output: string };

/**
 * Resolves when the run has started, or with the command's output if it exits first. Until then, Ctrl-C is forwarded to
 * the command. Output is appended to the file `log`.
 */
export async function startDetached({ argv, cwd, env }: World, log: string): Promise<Detached> {
  await makeFolder(path.dirname(log));
  const file = await open(log, 'a+', 0o600).catch(failStorage(log, "writing the run's log"));
  // The run lists its dataset before it has the output folder that identifies the log.
  await markOutputs(path.dirname(log), [{ kind: 'other', name: path.basename(log) }]);
  const { size } = await file.stat();
  const child = spawn(
    process.execPath,
    argv.filter((one) => one !== option),
    { cwd, env, detached: true, stdio: ['ignore', file.fd, file.fd, 'ipc'] },
  );
  const stopping = watchSignals(env);
  void stopping.requested.then((signal) => child.kill(signal));
  try {
    const status = await new Promise<number | null>((resolve, reject) => {
      child.once('error', reject);
      child.once('exit', (ended) => resolve(ended ?? 1));
      child.once('message', () => resolve(null));
    });
    if (status === null) return { isUnderWay: true };
    const output = Buffer.alloc((await file.stat()).size - size);
    await file.read(output, 0, output.length, size);
    if (size === 0) await rm(log);
    return { isUnderWay: false, status, output: output.toString() };
  } finally {
    stopping.release();
    child.unref();
    if (child.connected) child.disconnect();
    await file.close();
  }
}
