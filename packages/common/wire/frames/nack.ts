// A NACK lists the chunks of a step that its sender is missing. The receiver resends those it has.

import { ThawError } from '../../errors/thaw-error.ts';
import { type Phase, phases } from './frame.ts';

export interface Missing {
  readonly phase: Phase;
  readonly slice: number;
  /** Number of the chunk within its slice; 0 for announcements. */
  readonly chunk: number;
}

/**
 * The meaning of a list, in the frame's `slice` field. A stalled member sends a `query`. The peer's `sent` reply lists
 * what it has sent, and travels behind those frames. Whatever is still missing then is lost, and is listed in a `request`.
 */
export const nackKinds = { request: 0, query: 1, sent: 2 } as const;

/** How many missing chunks one NACK lists; more are asked for by the next one. */
export const missingPerNackMax = 1024;
const entryBytes = 12;

export function encodeNack(missing: readonly Missing[]): Uint8Array {
  const bytes = Buffer.alloc(missing.length * entryBytes);
  for (const [i, { phase, slice, chunk }] of missing.entries()) {
    bytes.writeUInt32LE(phase, i * entryBytes);
    bytes.writeUInt32LE(slice, i * entryBytes + 4);
    bytes.writeUInt32LE(chunk, i * entryBytes + 8);
  }
  return bytes;
}

export function decodeNack(payload: Uint8Array): Missing[] {
  const entries = payload.length / entryBytes;
  if (!Number.isInteger(entries) || entries > missingPerNackMax) {
    throw new ThawError(
      'ProtocolViolation',
      `a NACK has ${payload.length} bytes; expected a multiple of ${entryBytes}, for at most ${missingPerNackMax} entries`,
    );
  }
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  return Array.from({ length: entries }, (_, i) => {
    const phase = bytes.readUInt32LE(i * entryBytes);
    if (phase !== phases.announce && phase !== phases.part && phase !== phases.sum) {
      throw new ThawError('ProtocolViolation', `a NACK asks for phase ${phase}; expected 1, 2 or 3`);
    }
    return { phase, slice: bytes.readUInt32LE(i * entryBytes + 4), chunk: bytes.readUInt32LE(i * entryBytes + 8) };
  });
}
