// The part of WebSocket (RFC 6455) that a trainer needs to reach its own nats-server over loopback. NATS treats the
// frames' payloads as one byte stream, so frame boundaries have no meaning. The server neither masks nor compresses its
// frames, so large payloads are still read directly into the subscriber's buffer.

import { randomBytes } from 'node:crypto';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { MessageReader } from './message-reader.ts';

const opcodes = { continuation: 0, binary: 2, close: 8 } as const;
const finalBit = 0x80;
const maskBit = 0x80;
const maskBytes = 4;
/** Values of a frame's length field which mean that the length follows in 2 or 8 bytes. */
const lengthCodes = { uint16: 126, uint64: 127 } as const;
const headerBytesMax = 10;
const responseBytesMax = 4096;
const scratchBytes = 4096;

/** The HTTP request that opens a connection. Nothing else may be sent until the server has responded. */
export function upgradeRequest(address: string): string {
  const headers = [
    `Host: ${address}`,
    'Connection: Upgrade',
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    `Sec-WebSocket-Key: ${randomBytes(16).toString('base64')}`,
  ];
  return `GET / HTTP/1.1\r\n${headers.join('\r\n')}\r\n\r\n`;
}

/** Wraps data in a client's frame. The mask is zero, because masks only protect HTTP proxies, and loopback has none. */
export function clientFrame(data: string | Uint8Array): Buffer {
  const payload = typeof data === 'string' ? Buffer.from(data) : data;
  const { length } = payload;
  const code = length < lengthCodes.uint16 ? length : length < 2 ** 16 ? lengthCodes.uint16 : lengthCodes.uint64;
  const header = Buffer.alloc(headerBytesFor(code) + maskBytes);
  header.set([finalBit | opcodes.binary, maskBit | code]);
  if (code === lengthCodes.uint16) header.writeUInt16BE(length, 2);
  if (code === lengthCodes.uint64) header.writeBigUInt64BE(BigInt(length), 2);
  return Buffer.concat([header, payload]);
}

/** Removes the server's HTTP response and frame headers, and passes the rest to `inner`. Throws BrokerLost. */
export function webSocketReader(inner: MessageReader): MessageReader {
  const scratch = Buffer.alloc(scratchBytes);
  const header = Buffer.alloc(headerBytesMax);
  /** The HTTP response so far; null once it is complete. */
  let response: string | null = '';
  let headerFilled = 0;
  /** Payload bytes of the current frame that have not arrived yet. */
  let remaining = 0;

  const readResponse = (before: string, bytes: Buffer): number => {
    const text = before + bytes.toString('latin1');
    const end = text.indexOf('\r\n\r\n');
    if (end < 0 ? text.length > responseBytesMax : !text.startsWith('HTTP/1.1 101 ')) {
      const status = text.slice(0, 80).split('\r\n')[0];
      throw new ThawError('BrokerLost', `the broker responded with "${status}"; expected a WebSocket upgrade`);
    }
    response = end < 0 ? text : null;
    return end < 0 ? bytes.length : end + 4 - before.length;
  };
  const readHeader = (bytes: Buffer): number => {
    header[headerFilled++] = bytes.readUInt8(0);
    if (headerFilled >= 2 && headerFilled === headerBytesFor(header.readUInt8(1))) {
      remaining = payloadBytesOf(header);
      headerFilled = 0;
    }
    return 1;
  };
  const readPayload = (bytes: Buffer): number => {
    const copied = bytes.copy(inner.nextBuffer(), 0, 0, Math.min(remaining, bytes.length));
    remaining -= copied;
    inner.received(copied);
    return copied;
  };

  return {
    nextBuffer: () => (remaining > 0 ? inner.nextBuffer().subarray(0, remaining) : scratch),
    received(bytes) {
      if (remaining > 0) {
        remaining -= bytes;
        return inner.received(bytes);
      }
      for (let at = 0; at < bytes; ) {
        const rest = scratch.subarray(at, bytes);
        if (response !== null) at += readResponse(response, rest);
        else at += remaining > 0 ? readPayload(rest) : readHeader(rest);
      }
    },
  };
}

function headerBytesFor(lengthCode: number): number {
  if (lengthCode === lengthCodes.uint64) return headerBytesMax;
  return lengthCode === lengthCodes.uint16 ? 4 : 2;
}

/** Returns the length of a data frame. nats-server sends no other frames, except to close the connection. */
function payloadBytesOf(header: Buffer): number {
  const [opcode, code] = [header.readUInt8(0) & ~finalBit, header.readUInt8(1)];
  if (opcode === opcodes.close) throw new ThawError('BrokerLost', 'the broker closed the connection');
  if ((opcode !== opcodes.binary && opcode !== opcodes.continuation) || code & maskBit) {
    const found = header.toString('hex', 0, 2);
    throw new ThawError('BrokerLost', `the broker sent the WebSocket header ${found}; expected unmasked binary data`);
  }
  if (code === lengthCodes.uint64) return Number(header.readBigUInt64BE(2));
  return code === lengthCodes.uint16 ? header.readUInt16BE(2) : code;
}
