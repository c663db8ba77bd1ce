import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageReader } from './message-reader.ts';

/** Feeds the text to a reader in pieces of the given maximum size, and returns its events. */
function read(text: string, pieceBytes: number, payloadBytesMax = 100_000): string[] {
  const told: string[] = [];
  const reader = messageReader(payloadBytesMax, {
    line: (line) => told.push(line),
    message: (subscription, payload) => told.push(`${subscription}: ${Buffer.from(payload).toString('latin1')}`),
  });
  const bytes = Buffer.from(text, 'latin1');
  for (let at = 0; at < bytes.length; ) {
    const buffer = reader.nextBuffer();
    const taken = bytes.copy(buffer, 0, at, at + Math.min(pieceBytes, buffer.length));
    at += taken;
    reader.received(taken);
  }
  return told;
}

test('NATS messages and control lines parse the same however the bytes are split', () => {
  const large = 'x'.repeat(40_000);
  const text = `PING\r\nMSG a.b 7 5\r\nhe\r\nl\r\nMSG a.b 8 reply.to 0\r\n\r\nMSG c 9 40000\r\n${large}\r\n+OK\r\n`;
  const expected = ['PING', '7: he\r\nl', '8: ', `9: ${large}`, '+OK'];
  for (const pieceBytes of [1e6, 5000, 7, 5]) assert.deepEqual(read(text, pieceBytes), expected);
});

test('the NATS parser rejects a payload or protocol line that exceeds its size limit', () => {
  assert.deepEqual(read('MSG a 1 3\r\nabc\r\n', 99, 3), ['1: abc']);
  assert.throws(() => read('MSG a 1 4\r\nabcd\r\n', 99, 3), { code: 'BrokerLost', message: /limit is 3/ });
  assert.throws(() => read('MSG a 1 x\r\n', 99), { code: 'BrokerLost' });
  assert.throws(() => read('a'.repeat(70_000), 9999), { code: 'BrokerLost', message: /a line over 65536 bytes/ });
});

test('a large NATS payload that arrives in pieces is received without an extra copy', () => {
  const told: Uint8Array[] = [];
  const reader = messageReader(100_000, { line: assert.fail, message: (_, payload) => told.push(payload) });
  reader.received(Buffer.from('MSG a 1 20000\r\nabc').copy(reader.nextBuffer()));
  const rest = reader.nextBuffer();
  reader.received(rest.length);
  const [payload] = told;
  assert.deepEqual([rest.length, payload?.length, payload?.byteOffset], [20_000 - 3 + 2, 20_000, 0]);
  assert.ok(payload?.buffer === rest.buffer);
});
