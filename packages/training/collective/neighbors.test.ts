import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Phase, phases } from '@thaw/common/wire/frames/frame.ts';
import type { Borrowed } from './core/exchange.ts';
import { geometryOf } from './core/geometry.ts';
import { machineMemory } from './machine-memory.ts';
import { neighborsOf } from './neighbors.ts';
import { allocate, type SharedMemory, stepBuffers } from './shared-buffers.ts';

const machine = machineMemory();
const length = 300_000;
const someMemory = (): SharedMemory => allocate({ length, shards: 1 }, null);
const skip = machine && someMemory().file ? false : 'this system has no memfd support';

/** Member `rank` of two or three, on this machine but for those named. */
function member(
  rank: number,
  memory = someMemory(),
  { members = 2, elsewhere = [] as number[], generation = 1, stage = 0 } = {},
) {
  const machineOf = (other: number): bigint => (elsewhere.includes(other) ? 5n : (machine?.machine ?? 0n));
  const geometry = geometryOf(length, members);
  return neighborsOf({ machineMemory: machine, memory, scope: { generation, stage }, rank, geometry, machineOf });
}

const none: Uint8Array = new Uint8Array(0);

const sending = (to: number | 'everyone', phase: Phase, { step = 7, isRetransmission = false, payload = none } = {}) =>
  ({
    kind: 'send',
    to,
    frame: { phase, step, slice: 0, offset: 200_000, count: 2, payload },
    isRetransmission,
  }) as const;

/** The frame by which member 0 of generation 1 lends its memory. */
const frameOf = (loan: Uint8Array | null, phase: Phase) => {
  assert.ok(loan);
  const identity = { runToken: 0n, incarnation: 1n, generation: 1, stage: 0, source: 0, isLent: true };
  return { ...identity, ...sending(1, phase, { payload: loan }).frame };
};

test('gradients in shared memory stay readable by peers until a later step reuses the buffer', { skip }, () => {
  const memory = someMemory();
  const [lender, reader] = [member(0, memory), member(1)];
  lender.claim(7);
  const { parts, sums } = stepBuffers(memory, 7);
  parts.set([1, 2], 200_000);
  sums.set([3, 4], 200_000);
  for (const [phase, values] of [
    [phases.part, [1, 2]],
    [phases.sum, [3, 4]],
  ] as const) {
    const borrowed = reader.borrow(frameOf(lender.lend(sending(1, phase)), phase)) as Borrowed;
    assert.deepEqual([...(borrowed.chunk({ start: 200_000, end: 200_002 }) as Int32Array)], values);
    assert.equal(borrowed.isStillValid(), true);
  }
  lender.close();
  const frame = frameOf(lender.lend(sending(1, phases.part)), phases.part);
  const late = reader.borrow(frame) as Borrowed;
  const next = member(0, memory, { generation: 2 });
  next.claim(8);
  assert.equal(late.isStillValid(), true, 'the step after it has memory of its own');
  next.claim(9);
  assert.equal(late.isStillValid(), false);
  assert.match((reader.borrow(frame) as { message: string }).message, /member 0: .*step 7 .*overwritten/);
  reader.close();
});

test('chunks for remote peers, retransmissions and control frames are not sent through shared memory', { skip }, () => {
  const lender = member(0, someMemory(), { members: 3, elsewhere: [2] });
  assert.ok(lender.lend(sending(1, phases.part)));
  assert.equal(lender.lend(sending(2, phases.part)), null);
  assert.equal(lender.lend(sending('everyone', phases.sum)), null);
  assert.equal(lender.lend(sending(1, phases.part, { isRetransmission: true })), null);
  assert.equal(lender.lend(sending(1, phases.announce)), null);
  const without = member(0, { ...someMemory(), file: null });
  assert.equal(without.machine, 0n, 'who has no file is nobody’s neighbour');
  assert.equal(without.lend(sending(1, phases.part)), null);
});

test('a read of shared-memory gradients is refused if the step, stage or trainer group does not match', {
  skip,
}, () => {
  const [lender, reader] = [member(0, someMemory(), { stage: 3 }), member(1)];
  for (const step of [7, 8]) lender.claim(step);
  const frame = { ...frameOf(lender.lend(sending(1, phases.part)), phases.part), stage: 3 };
  const changes = [{}, { step: 8 }, { step: 9 }, { stage: 0 }, { generation: 2 }];
  const isRead = changes.map((change) => !('refused' in reader.borrow({ ...frame, ...change })));
  assert.deepEqual(isRead, [true, true, false, false, false]);
  reader.close();
});

test('a peer can read further gradient chunks from shared memory without a message for each chunk', {
  skip,
}, () => {
  const memory = someMemory();
  const [lender, reader] = [member(0, memory, { elsewhere: [0] }), member(1)];
  const [start, end] = [100_002, 100_002 + geometryOf(length, 2).chunkElements];
  lender.claim(7);
  stepBuffers(memory, 7)
    .sums.fill(5, start, end)
    .fill(6, end - 1, end);
  const toAll = sending('everyone', phases.sum);
  const loan = lender.lend({ ...toAll, frame: { ...toAll.frame, offset: 1000 } });
  const borrowed = reader.borrow({ ...frameOf(loan, phases.sum), offset: 1000 }) as Borrowed;
  const chunk = borrowed.chunk({ start, end }) as Int32Array;
  assert.deepEqual([chunk.length, chunk[0], chunk.at(-1)], [end - start, 5, 6]);
  reader.close();
});
