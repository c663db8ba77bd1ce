// Parses the NATS protocol with as few copies as possible. Lines go through a small scratch buffer, and the OS writes
// most of each large payload directly to the subscriber's 8-byte-aligned buffer. The caller reads from the socket into
// nextBuffer(), then calls received().

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export interface ReaderEvents {
  /** Called with one control line, without its line ending: INFO, PING, PONG, +OK, -ERR. */
  line(line: string): void;
  /** Called with a message. The payload is valid only during the call. */
  message(subscription: number, payload: Uint8Array): void;
}

export interface MessageReader {
  /** The buffer that the next bytes have to be written to. */
  nextBuffer(): Uint8Array;
  /** Reports how many bytes were written to the buffer from the last nextBuffer(). */
  received(bytes: number): void;
}

const scratchBytes = 16 * 1024;
const lineBytesMax = 64 * 1024;
/**
 * If at least this many payload bytes remain, they are read directly into the payload buffer. Shorter remainders go
 * through the scratch buffer, together with the data after them.
 */
const directBytesMin = 8 * 1024;
const lineFeed = 10;
const lineEndBytes = 2;

export function messageReader(payloadBytesMax: number, events: ReaderEvents): MessageReader {
  const scratch = Buffer.from(new ArrayBuffer(scratchBytes));
  const payload = Buffer.from(new ArrayBuffer(payloadBytesMax + lineEndBytes));
  let line = '';
  let subscription = 0;
  /** Size of the current payload including its line ending; 0 while a line is being read. */
  let expectedBytes = 0;
  let filled = 0;
  let isDirect = false;

  const startMessage = (header: string): void => {
    // A message begins with the line MSG SUBJECT SUBSCRIPTION [REPLY] BYTES.
    const at = header.indexOf(' ', 4) + 1;
    const size = Number(header.slice(header.lastIndexOf(' ') + 1));
    subscription = Number(header.slice(at, header.indexOf(' ', at)));
    if (!Number.isInteger(size) || size > payloadBytesMax) {
      throw new ThawError(
        'BrokerLost',
        `the broker sent "${header.slice(0, 80)}"; the payload limit is ${payloadBytesMax}`,
      );
    }
    expectedBytes = size + lineEndBytes;
    filled = 0;
  };
  const endMessage = (): void => {
    const size = expectedBytes - lineEndBytes;
    expectedBytes = 0;
    events.message(subscription, new Uint8Array(payload.buffer, 0, size));
  };
  const endLine = (): void => {
    const whole = line.trimEnd();
    line = '';
    if (whole.startsWith('MSG ')) startMessage(whole);
    else if (whole !== '') events.line(whole);
  };
  const readPayload = (bytes: Buffer): number => {
    const consumed = Math.min(expectedBytes - filled, bytes.length);
    bytes.copy(payload, filled, 0, consumed);
    filled += consumed;
    if (filled === expectedBytes) endMessage();
    return consumed;
  };
  const readLine = (bytes: Buffer): number => {
    const end = bytes.indexOf(lineFeed);
    const consumed = end < 0 ? bytes.length : end + 1;
    line += bytes.toString('latin1', 0, consumed);
    if (line.length > lineBytesMax)
      throw new ThawError('BrokerLost', `the broker sent a line over ${lineBytesMax} bytes`);
    if (end >= 0) endLine();
    return consumed;
  };

  return {
    nextBuffer() {
      isDirect = expectedBytes - filled >= directBytesMin;
      return isDirect ? payload.subarray(filled, expectedBytes) : scratch;
    },
    received(bytes) {
      if (isDirect) {
        filled += bytes;
        if (filled === expectedBytes) endMessage();
        return;
      }
      for (let at = 0; at < bytes; ) {
        const rest = scratch.subarray(at, bytes);
        at += expectedBytes > 0 ? readPayload(rest) : readLine(rest);
      }
    },
  };
}
