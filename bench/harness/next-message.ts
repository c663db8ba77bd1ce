// Waits for messages from the processes that a benchmark forks.

import type { ChildProcess } from 'node:child_process';

/** Rejects if the process exits first. */
export function nextMessage<Message>(child: ChildProcess): Promise<Message> {
  return new Promise((resolve, reject) => {
    const exited = (code: number | null): void => reject(new Error(`a child process exited with ${code}`));
    child.once('exit', exited);
    child.once('message', (message) => {
      child.off('exit', exited);
      resolve(message as Message);
    });
  });
}
