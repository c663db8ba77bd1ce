// Ends the CLI on process-level events: an uncaught error, an unwritable output, or the exit of the parent program.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { errorText } from '../error-text.ts';
import { failed } from './exit-status.ts';

export function watchProcess(nodeProcess: NodeJS.Process, { env, command }: Pick<World, 'env' | 'command'>): void {
  const endWithError = (thrown: unknown): void => {
    writeText(nodeProcess.stderr, errorText(thrown, command));
    nodeProcess.exit(failed);
  };
  for (const output of [nodeProcess.stdout, nodeProcess.stderr]) ignoreBrokenPipe(output, endWithError);
  nodeProcess.on('uncaughtException', endWithError);
  if (env.THAW_ENDS_WITH_STDIN === '1') {
    // stdin closes when the parent program exits.
    nodeProcess.stdin.resume().once('close', () => nodeProcess.kill(nodeProcess.pid, 'SIGINT'));
    (nodeProcess.stdin as typeof nodeProcess.stdin & { unref?(): void }).unref?.();
  }
}

/**
 * Handles write errors on stdout and stderr. A closed pipe (`thaw … | head`) is not a failure: the command finishes
 * without further output and keeps its exit status. Any other write error is fatal.
 */
function ignoreBrokenPipe(output: NodeJS.WriteStream, fail: (error: ThawError) => void): void {
  output.on('error', (cause: NodeJS.ErrnoException) => {
    if (cause.code === 'EPIPE') return;
    fail(new ThawError('StorageFailed', `the output could not be written: ${cause.message}`, { cause }));
  });
}
