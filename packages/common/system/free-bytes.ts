// Frees a large buffer at once. The garbage collector may keep one for minutes in a thread that allocates little.

import { MessageChannel } from 'node:worker_threads';

/** Frees the whole buffer of `bytes`. All views of it are empty afterward. */
export function freeBytes({ buffer }: Uint8Array<ArrayBuffer>): void {
  // A message to a closed port is dropped with everything that it transfers.
  const { port1 } = new MessageChannel();
  port1.close();
  port1.postMessage(null, [buffer]);
}
