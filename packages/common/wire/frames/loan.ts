// A loan is a shared-memory reference that a frame carries instead of chunks. Receivers on the same machine read the
// chunks directly from the sender's memory.

import { ThawError } from '../../errors/thaw-error.ts';

export interface Loan {
  readonly pid: number;
  /** File descriptor in the sender's process. */
  readonly descriptor: number;
  /** 64 random bits in the file's name, to detect a reused descriptor. */
  readonly name: bigint;
  /** Byte offset of the first chunk; a multiple of 4. */
  readonly position: number;
}

const loanBytes = 22;
const positionBytes = 6;

export function encodeLoan({ pid, descriptor, name, position }: Loan): Uint8Array {
  const bytes = Buffer.allocUnsafe(loanBytes);
  bytes.writeUInt32LE(pid, 0);
  bytes.writeUInt32LE(descriptor, 4);
  bytes.writeBigUInt64LE(name, 8);
  bytes.writeUIntLE(position, 16, positionBytes);
  return bytes;
}

/** Decodes a loan. Throws ProtocolViolation for a malformed payload. */
export function decodeLoan(payload: Uint8Array): Loan {
  if (payload.length !== loanBytes) {
    throw new ThawError(
      'ProtocolViolation',
      `a shared-memory reference has ${payload.length} bytes; expected ${loanBytes}`,
    );
  }
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  const position = bytes.readUIntLE(16, positionBytes);
  if (position % 4 !== 0) {
    throw new ThawError(
      'ProtocolViolation',
      `a shared-memory reference has offset ${position}; expected a multiple of 4`,
    );
  }
  return { pid: bytes.readUInt32LE(0), descriptor: bytes.readUInt32LE(4), name: bytes.readBigUInt64LE(8), position };
}
