import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageReader } from './message-reader.ts';
import { clientFrame, webSocketReader } from './websocket.ts';

const upgraded = Buffer.from('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n');

function serverFrame(text: string, firstByte = 0x82): Buffer {
  const hex = (digits: number): string => text.length.toString(16).padStart(digits, '0');
  const length = text.length < 126 ? hex(2) : text.length < 65_536 ? `7e${hex(4)}` : `7f${hex(16)}`;
  return Buffer.concat([Buffer.of(firstByte), Buffer.from(length, 'hex'), Buffer.from(text, 'latin1')]);
}

/** Feeds the bytes to a reader in pieces of the given maximum size, and returns its events. */
function read(parts: readonly Buffer[], pieceBytes = 1e6): string[] {
  const events: string[] = [];
  const reader = webSocketReader(
    messageReader(100_000, {
      line: (line) => events.push(line),
      message: (subscription, payload) => events.push(`${subscription}: ${Buffer.from(payload).toString('latin1')}`),
    }),
  );
  const bytes = Buffer.concat(parts);
  for (let at = 0; at < bytes.length; ) {
    const copied = bytes.copy(reader.nextBuffer(), 0, at, Math.min(bytes.length, at + pieceBytes));
    at += copied;
    reader.received(copied);
  }
  return events;
}

test('parsed messages do not depend on WebSocket frame or read boundaries', () => {
  const large = Array.from({ length: 70_000 }, (_, i) => String.fromCharCode((i * 7 + (i >> 8)) % 256)).join('');
  const text = `INFO {}\r\nMSG a 7 2\r\nhi\r\nMSG a 8 70000\r\n${large}\r\nPING\r\n`;
  for (const frameBytes of [3, 125, 126, 20_000, 65_535, 65_536, text.length]) {
    const frames = [serverFrame('', 0x02)];
    for (let at = 0; at < text.length; at += frameBytes) frames.push(serverFrame(text.slice(at, at + frameBytes), 0));
    for (const pieceBytes of [1, 7, 5000, 1e6]) {
      const events = read([upgraded, ...frames], pieceBytes);
      assert.deepEqual(events, ['INFO {}', '7: hi', `8: ${large}`, 'PING'], `${frameBytes}, ${pieceBytes}`);
    }
  }
});

test('a large WebSocket payload that arrives in pieces is received without an extra copy', () => {
  const payloads: Uint8Array[] = [];
  const inner = messageReader(100_000, { line: assert.fail, message: (_, payload) => payloads.push(payload) });
  const reader = webSocketReader(inner);
  const bytes = Buffer.concat([upgraded, serverFrame(`MSG a 1 90000\r\n${'x'.repeat(90_000)}\r\n`)]);
  const first = bytes.copy(reader.nextBuffer());
  reader.received(first);
  const rest = reader.nextBuffer();
  reader.received(bytes.copy(rest, 0, first));
  assert.ok(payloads[0]?.buffer === rest.buffer);
});

for (const [what, parts, message] of [
  ['a refused upgrade', [Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')], /400 Bad Request/],
  ['an unterminated HTTP response', [Buffer.alloc(10_000, 'x')], /"x{80}"/],
  ['a close frame', [upgraded, serverFrame('', 0x88)], /closed/],
  ['a compressed frame', [upgraded, serverFrame('a', 0xc2)], /c201/],
  ['a masked frame', [upgraded, Buffer.from('8281', 'hex')], /8281/],
] as const) {
  test(`${what} ends the WebSocket connection to the broker`, () =>
    assert.throws(() => read(parts), { code: 'BrokerLost', message }));
}

test('an outgoing WebSocket frame has the mask bit set and uses the shortest possible length field', () => {
  for (const [bytes, header] of [
    [125, '82fd'],
    [126, '82fe007e'],
    [65_535, '82feffff'],
    [65_536, '82ff0000000000010000'],
  ] as const) {
    assert.equal(clientFrame('a'.repeat(bytes)).toString('hex'), `${header}00000000${'61'.repeat(bytes)}`);
  }
});
