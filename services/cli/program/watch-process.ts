// Ends the CLI on process-level events: an uncaught error, an unwritable output, or the exit of the parent program.

import { ignoreBrokenPipe } from '../closed-output.ts';
import { errorText } from '../error-text.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { failed } from './exit-status.ts';

export function watchProcess(own: NodeJS.Process, { env, command }: Pick<World, 'env' | 'command'>): void {
  const endWithError = (thrown: unknown): void => {
    writeText(own.stderr, errorText(thrown, command));
    own.exit(failed);
  };
  for (const output of [own.stdout, own.stderr]) ignoreBrokenPipe(output, endWithError);
  own.on('uncaughtException', endWithError);
  if (env.THAW_ENDS_WITH_STDIN === '1') {
    // stdin closes when the parent program exits.
    own.stdin.resume().once('close', () => own.kill(own.pid, 'SIGINT'));
    (own.stdin as typeof own.stdin & { unref?(): void }).unref?.();
  }
}
