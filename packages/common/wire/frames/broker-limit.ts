// Checks at startup that nats-server accepts the largest gradient frame, so that a run does not fail midway.

import { ThawError } from '../../errors/thaw-error.ts';
import { headerBytes, payloadBytesMax } from './frame.ts';

export const messageBytesNeeded = headerBytes + payloadBytesMax;

/**
 * Throws SetupMissing if the server's advertised `maxPayload` is too small. `where`: its address without credentials.
 */
export function requireLargeMessages(maxPayload: number, where: string): void {
  if (maxPayload >= messageBytesNeeded) return;
  const found = `found max_payload ${maxPayload}`;
  throw new ThawError(
    'SetupMissing',
    `nats-server at ${where}: ${found}; expected ${messageBytesNeeded} bytes or more in its configuration (its default is 1048576)`,
  );
}
