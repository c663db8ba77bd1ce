// Ends the command line for reasons that no command sees: an error that nothing catches, an output that cannot be
// written, and the end of the program that has started it.

import { keepOnWithoutReader } from '../closed-output.ts';
import { errorText } from '../error-text.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { failed } from './exit-status.ts';

export function watchProcess(own: NodeJS.Process, { env, command }: Pick<World, 'env' | 'command'>): void {
  const endWithError = (thrown: unknown): void => {
    writeText(own.stderr, errorText(thrown, command));
    own.exit(failed);
  };
  for (const output of [own.stdout, own.stderr]) keepOnWithoutReader(output, endWithError);
  own.on('uncaughtException', endWithError);
  if (env.THAW_ENDS_WITH_STDIN === '1') {
    // A program has started this command, and is gone.
    own.stdin.resume().once('close', () => own.kill(own.pid, 'SIGINT'));
    (own.stdin as typeof own.stdin & { unref?(): void }).unref?.();
  }
}
