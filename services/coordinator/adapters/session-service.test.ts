import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { it } from 'node:test';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aHello, incarnationOf } from '../testing/builders.ts';
import { createSessionService } from './session-service.ts';

const hello = (index: number) => ({ body: 'hello', hello: aHello(index) });

function someSessions() {
  const heard: string[] = [];
  const sessions = createSessionService({
    message: (from, { body }) => heard.push(`${body} of ${Number(from)}`),
    closed: (from) => heard.push(`end of ${Number(from)}`),
  });
  /** Opens a stream that starts with these messages, and records what it is sent. */
  const open = (...messages: object[]) => {
    const sent: (CoordinatorMessage | 'end')[] = [];
    const write = (message: CoordinatorMessage) => sent.push(message);
    const stream = Object.assign(new EventEmitter(), { sent, write, end: () => sent.push('end') });
    sessions.service.Open(stream as never);
    for (const message of messages) stream.emit('data', message);
    return stream;
  };
  return { sessions, heard, open };
}

it('a trainer stream without a valid handshake is rejected before any handler runs', () => {
  const { heard, open } = someSessions();
  const named = (incarnation: string) => ({ body: 'hello', hello: aHello(0, { incarnation }) });
  for (const first of [{ body: 'heartbeat' }, {}, ...['a'.repeat(15), 'a'.repeat(17), 'g'.repeat(16)].map(named)]) {
    const stream = open(first);
    const sent = stream.sent.map((one) => (one === 'end' ? one : one.refusal?.code));
    stream.emit('close');
    assert.deepEqual([sent, heard], [['ProtocolViolation', 'end'], []]);
  }
});

it('a trainer that reconnects is not reported as disconnected when the old stream closes', () => {
  const { sessions, heard, open } = someSessions();
  const [older, other, newer] = [open(hello(1)), open(hello(2)), open(hello(1), { body: 'ready' })];
  older.emit('close');
  sessions.send(incarnationOf(1), { welcome: {} });
  assert.deepEqual([older.sent, other.sent, newer.sent], [['end'], [], [{ welcome: {} }]]);
  assert.deepEqual([heard, sessions.open()], [['hello of 1', 'hello of 2', 'hello of 1', 'ready of 1'], 2]);
});

it("the disconnect handler runs exactly once when a trainer's stream ends, fails or is cancelled", () => {
  for (const ending of ['end', 'error', 'close', 'cancelled']) {
    const { sessions, heard, open } = someSessions();
    const stream = open(hello(1));
    stream.emit(ending);
    assert.deepEqual([heard, sessions.open()], [['hello of 1', 'end of 1'], 0], ending);
    stream.emit('close');
    sessions.send(incarnationOf(1), { welcome: {} });
    sessions.refuse(incarnationOf(1), 'Internal', 'too late');
    assert.deepEqual([heard.length, stream.sent], [2, ending === 'end' ? ['end'] : []], ending);
  }
});

it('a refused trainer receives the reason before the stream closes', () => {
  const { sessions, open } = someSessions();
  const [refused, disconnected, nameless] = [open(hello(1)), open(hello(2)), open()];
  sessions.refuse(incarnationOf(1), 'JobInvalid', 'another job');
  sessions.disconnect(incarnationOf(2));
  assert.deepEqual(refused.sent, [{ refusal: { code: 'JobInvalid', message: 'another job' } }, 'end']);
  assert.deepEqual([disconnected.sent, nameless.sent], [['end'], []]);
  sessions.closeAll();
  assert.deepEqual(nameless.sent, ['end']);
});

it('the error for a missing handshake names the message that was received instead', () => {
  const message = /heartbeat \(""\).*hello/;
  assertMatches(someSessions().open({ body: 'heartbeat' }).sent[0], {
    refusal: { code: 'ProtocolViolation', message },
  });
});
