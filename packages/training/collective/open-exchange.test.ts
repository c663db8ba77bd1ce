// Members of a generation in one thread, over a broker in memory and by a clock that the test moves.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { encodeAnnouncement } from '@thaw/common/wire/frames/announcement.ts';
import { headerBytes } from '@thaw/common/wire/frames/frame.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { reduce } from '../../../test/support/production-step.ts';
import { announcementOf, broadcastAnnouncement } from './announce.ts';
import { geometryDefaults } from './core/geometry.ts';
import { maximaOf, quantizeRange, roundingKey } from './core/gradient-sum.ts';
import { scaleOf } from './core/scale.ts';
import type { Transport } from './links.ts';
import { type MachineMemory, machineMemory } from './machine-memory.ts';
import type { FromServer, Opening } from './messages.ts';
import { openExchange } from './open-exchange.ts';
import { allocate, gradientVector, stepBuffers, wordVector } from './shared-buffers.ts';

const layout = tensorLayout([{ name: 'kernel', shape: [45] }]);
const tensorSet = 'ab'.repeat(32);
const gradientOf = (shard: number): Float32Array =>
  Float32Array.from({ length: layout.length }, (_, i) => Math.sin(i + 100 * shard));

interface Message {
  readonly from: number;
  readonly subject: string;
  readonly bytes: Uint8Array;
}

function aBroker() {
  const clock = { now: 1000 };
  const wire: Message[] = [];
  const subscriptions = new Set<{ member: number; subject: string; onMessage(bytes: Uint8Array): void }>();
  const clientOf = (member: number): Transport => ({
    pendingBytes: () => 0,
    publish: (subject, parts) => wire.push({ from: member, subject, bytes: new Uint8Array(Buffer.concat(parts)) }) > 0,
    subscribe(subject, onMessage) {
      const subscription = { member, subject, onMessage };
      subscriptions.add(subscription);
      return () => subscriptions.delete(subscription);
    },
  });
  /** Delivers messages until none are left, and returns them. Each has a latency of 250 ms. */
  const deliver = (): Message[] => {
    const messages = wire.splice(0);
    if (messages.length === 0) return [];
    clock.now += 250;
    for (const { from, subject, bytes } of messages) {
      for (const one of subscriptions) if (one.member !== from && one.subject === subject) one.onMessage(bytes);
    }
    return [...messages, ...deliver()];
  };
  return { clock, wire, subscriptions, clientOf, deliver };
}

interface Circumstances extends Partial<Pick<Opening, 'bits' | 'sender'>> {
  readonly near?: MachineMemory | null;
}

/** Each member computes the shard of its number. Frames have 16 bytes. */
function aGeneration(
  context: TestContext,
  size: number,
  { bits = 32, sender = null, near = null }: Circumstances = {},
) {
  const broker = aBroker();
  const members = Array.from({ length: size }, (_, i) => ({
    incarnation: `${i + 1}`.repeat(16),
    name: `trainer-${i}`,
  }));
  const generation = { number: 3, members, shardOwners: [...members.keys()], firstStep: 1 };
  const member = (rank: number) => {
    const memory = allocate({ length: layout.length, shards: 1 }, null);
    const [told, said, ticks] = [[] as FromServer[], [] as string[], new Set<() => void>()];
    const every = (_: number, tick: () => void) => {
      ticks.add(tick);
      return () => ticks.delete(tick);
    };
    const exchange = openExchange(broker.clientOf(rank), {
      uid: 'job',
      runToken: 9n,
      incarnation: BigInt(`0x${members[rank]?.incarnation}`),
      machineMemory: near,
      opening: { opening: 1, generation, stage: 2, rank, layout, tensorSet, shards: size, bits, sender, memory },
      geometry: { ...geometryDefaults, sliceBytesMin: 16, frameBytes: 16 },
      timer: { now: () => broker.clock.now, every },
      post: (message) => told.push(message),
      fail: (thrown) => said.push(`failed: ${(thrown as Error).message}`),
      onWaiting: (who) => said.push(`waits for "${who}"`),
      onRefused: (reason, count) => said.push(`${count} ${reason}`),
    });
    context.after(() => exchange.leave());
    const announcer = { layout, tensorSet, machine: exchange.machine };
    const gradient = gradientOf(rank);
    const shards = [{ shard: rank, gradient, count: 1, weight: 1, loss: 1 }];
    const announcement =
      sender === null
        ? announcementOf(announcer, [gradient], { shards, acknowledgedSyncPoint: 0 })
        : broadcastAnnouncement(announcer, sender === rank);
    gradientVector(memory, 0).set(gradient);
    const begin = (step: number, changes: object = {}): void =>
      exchange.receive({ kind: 'begin', opening: 1, step, announcement, gradients: [0], shards: [rank], ...changes });
    const sums = (step: number): number[] => [...stepBuffers(memory, step).sums];
    return { exchange, memory, announcement, told, said, ticks, begin, sums };
  };
  type Member = ReturnType<typeof member>;
  const all = members.map((_, rank) => member(rank)) as [Member, Member, ...Member[]];
  const step = (number: number): Message[] => {
    for (const { begin } of all) begin(number);
    return broker.deliver();
  };
  return { ...broker, all, step };
}

test('an all-reduce gives the same sums with shared memory as without it, and sends fewer messages', (context) => {
  const expected = [...reduce(layout, [0, 1, 2].map(gradientOf), { step: 1, weight: 3 }).sums];
  const [apart = 0, together = 0] = [null, machineMemory()].map((near) => {
    const { all, step } = aGeneration(context, 3, { near });
    const messages = [1, 2, 3].flatMap(step);
    for (const { sums, told, said } of all) assert.deepEqual([sums(3), told.length, said], [expected, 3, []]);
    return messages.length;
  });
  if (machineMemory()) assert.ok(together < apart, `${together} messages in place of ${apart}`);
});

test('a 16-bit all-reduce gives the exact sum of the stochastically rounded gradients', (context) => {
  const { all, step } = aGeneration(context, 3, { bits: 16 });
  const gradients = [0, 1, 2].map(gradientOf);
  const { exponents } = scaleOf([maximaOf(layout, gradients)], { tensors: 1, shards: 3, bits: 16 });
  const target = new Int32Array(layout.length);
  const keys = [0, 1, 2].map((shard) => roundingKey(7, shard));
  quantizeRange({ layout, exponents, gradients, keys, target }, 0, layout.length);
  step(7);
  for (const { sums } of all) assert.deepEqual(sums(7), [...target]);
});

// Twelve frames are more than the window of eight, and so take one more trip.
for (const [bits, frames, reduceSeconds] of [
  [32, 12, 0.5],
  [16, 6, 0.25],
] as const) {
  test(`a ${bits}-bit all-reduce reports bytes transferred and time taken per step, not cumulatively`, (context) => {
    const { all, step } = aGeneration(context, 2, { bits });
    for (const number of [1, 2]) step(number);
    const [{ told, announcement }] = all;
    const bytes = (1 + frames) * headerBytes + encodeAnnouncement(announcement).length + (layout.length * bits) / 8;
    const [, done] = told;
    assert.ok(done?.kind === 'done');
    assert.deepEqual(done.bytes, { sent: bytes, received: bytes });
    assert.deepEqual(done.seconds, { announce: 0.25, reduce: reduceSeconds });
  });
}

test('a broadcast delivers its data unchanged to every member', (context) => {
  const { all, step } = aGeneration(context, 3, { sender: 1 });
  const words = Array.from({ length: layout.length }, (_, i) => ~(i * 1001));
  wordVector(all[1].memory).set(words);
  step(1);
  const others = step(2).flatMap(({ from }) => (from === 1 ? [] : [from]));
  assert.deepEqual(others, [0, 2]);
  for (const { sums } of all) assert.deepEqual(sums(2), words);
});

test('a stalled member reports the peers it is waiting for and the frames it dropped', (context) => {
  const { all, wire, deliver, subscriptions } = aGeneration(context, 3);
  const [{ begin, ticks, said, exchange }, ahead] = all;
  begin(1);
  for (const tick of [...ticks, ...ticks]) tick();
  ahead.begin(5);
  wire.push({ from: 1, subject: 'thaw.job.3.2.to.0', bytes: new Uint8Array(3) });
  deliver();
  exchange.leave();
  assert.deepEqual(said, ['waits for "trainer-1, trainer-2"', 'waits for ""', '1 aheadStep', '1 notAFrame']);
  assert.deepEqual([ticks.size, [...subscriptions].map(({ member }) => member)], [0, [1, 1, 2, 2]]);
});

test('a protocol violation by a peer fails the all-reduce', (context) => {
  const { all, deliver } = aGeneration(context, 2);
  const [one, other] = all;
  one.begin(1);
  other.begin(1, { announcement: { ...other.announcement, tensorSet: 'cd'.repeat(32) } });
  deliver();
  assert.match(one.said[0] ?? '', /^failed: member 1 announced step 1 for tensor set cdcd/);
  assert.deepEqual(one.told, []);
});

test('an all-reduce request left over from before the collective was reopened is ignored', (context) => {
  const { all, wire } = aGeneration(context, 2);
  all[0].begin(1, { opening: 0 });
  assert.deepEqual(wire, []);
});

test('chunks passed through shared memory count toward the bytes sent and received', (context) => {
  const { all, step } = aGeneration(context, 2, { near: machineMemory() });
  step(1);
  const frames = step(2).filter(({ from }) => from === 1).length;
  const [{ told, announcement }] = all;
  const [, done] = told;
  const bytes = frames * headerBytes + encodeAnnouncement(announcement).length + 4 * layout.length;
  assert.ok(done?.kind === 'done');
  assert.deepEqual(done.bytes, { sent: bytes, received: bytes });
});

test('an all-reduce reports no time spent on summing if all gradients are zero', (context) => {
  const { all, step, deliver } = aGeneration(context, 2);
  step(1);
  for (const { begin, announcement } of all) begin(2, { announcement: { ...announcement, maxima: Uint32Array.of(0) } });
  deliver();
  const [, done] = all[0].told;
  assert.ok(done?.kind === 'done');
  assert.deepEqual(done.seconds, { announce: 0.25, reduce: 0 });
});
