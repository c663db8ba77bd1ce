import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeFrame, type Frame, headerBytes, phases } from '@thaw/common/wire/frames/frame.ts';
import { generationSubjects } from '@thaw/common/wire/frames/subjects.ts';
import type { NatsClient } from '../nats/nats-client.ts';
import type { OutgoingFrame, Sending } from './core/outgoing.ts';
import { frameSender } from './frame-sender.ts';
import type { Neighbors } from './neighbors.ts';

const place = { runToken: 9n, generation: 3, stage: 2 };

/** A sender whose chunks are all lent or all carried, and what it has published, as `SUBJECT OFFSET+COUNT`. */
function aSender({ lends }: { readonly lends: boolean }) {
  const socket = { pendingBytes: 0, isConnected: true };
  const published: string[] = [];
  const client: Pick<NatsClient, 'pendingBytes' | 'publish'> = {
    pendingBytes: () => socket.pendingBytes,
    publish(subject, parts) {
      const { offset, count, isLent } = decodeFrame(Buffer.concat(parts), { ...place, incarnations: [1n] }) as Frame;
      assert.equal(isLent, lends);
      published.push(`${subject.replace('thaw.job.3.2.', '')} ${offset}+${count}`);
      return socket.isConnected;
    },
  };
  const neighbours: Pick<Neighbors, 'lend'> = { lend: () => (lends ? new Uint8Array(24) : null) };
  const identity = {
    ...place,
    incarnation: 1n,
    source: 0,
    members: 2,
    subjects: generationSubjects('job', 3, 2),
    bits: 32,
  } as const;
  return { sender: frameSender(client as NatsClient, identity, neighbours as Neighbors), socket, published };
}

function chunk(offset: number, changes: Partial<OutgoingFrame> = {}, to: Sending['to'] = 1): Sending {
  const frame = { phase: phases.part, step: 1, slice: 0, offset, count: 4, payload: new Uint8Array(16), ...changes };
  return { kind: 'send', to, frame, isRetransmission: false };
}

const apart = ['to.1 8+4', 'to.1 12+4'];
const lendings: readonly [what: string, next: readonly Sending[], published: readonly string[]][] = [
  ['that are consecutive are merged into one frame', [chunk(12), chunk(16, { count: 3 })], ['to.1 8+11']],
  ['with a gap between them are not merged', [chunk(16)], ['to.1 8+4', 'to.1 16+4']],
  ['of different phases are not merged', [chunk(12, { phase: phases.sum })], apart],
  ['of different steps are not merged', [chunk(12, { step: 2 })], apart],
  ['of different slices are not merged', [chunk(12, { slice: 1 })], apart],
  ['are merged separately for each receiver', [chunk(12, {}, 'everyone'), chunk(12)], ['to.1 8+8', 'all 12+4']],
];

for (const [what, next, expected] of lendings) {
  test(`gradient chunks in shared memory ${what}`, () => {
    const { sender, published } = aSender({ lends: true });
    for (const sending of [chunk(8), ...next]) sender.send(sending);
    sender.flush();
    sender.flush();
    assert.deepEqual(published, expected);
  });
}

for (const [what, lends, expected] of [
  ['inline', false, apart],
  ['shared-memory', true, ['to.1 8+8']],
] as const) {
  test(`the frame sender delays ${what} gradient chunks while 2 MiB are queued on the socket`, () => {
    const { sender, socket, published } = aSender({ lends });
    socket.pendingBytes = 2 * 2 ** 20;
    for (const offset of [8, 12]) sender.send(chunk(offset));
    sender.flush();
    assert.equal(published.length, 0);
    socket.pendingBytes -= 1;
    sender.drained();
    assert.deepEqual([published, sender.sentBytes], [expected, expected.length * headerBytes + 32]);
  });
}

test('a frame dropped while the socket is disconnected does not count toward the bytes sent', () => {
  const { sender, socket } = aSender({ lends: false });
  socket.isConnected = false;
  sender.send(chunk(0));
  assert.equal(sender.sentBytes, 0);
});
