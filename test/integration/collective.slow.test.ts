// Three real trainers' collectives over a real nats-server, each with its comms thread, and a stranger on their subjects.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { philox } from '@thaw/common/random/stream.ts';
import { encodeHeader, type FrameHeader, identity64, stateTransferStage } from '@thaw/common/wire/frames/frame.ts';
import { generationSubjects } from '@thaw/common/wire/frames/subjects.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { tensorSetOf } from '@thaw/training/collective/announce.ts';
import type { Collective, Generation, StepResult } from '@thaw/training/collective/collective.ts';
import { connectNats } from '@thaw/training/nats/nats-client.ts';
import { partLayout } from '@thaw/training/state/state-parts.ts';
import { bigSum } from '../support/big-sum.ts';
import { type CollectiveNotice, startCollectiveThread } from '../support/collective-thread.ts';
import { type NatsServer, natsServerFile, startNatsServer } from '../support/nats-server.ts';

const file = natsServerFile();
const skip = file ? false : 'nats-server is missing: run ./thaw once, which sets it up';
if (skip && process.env.CI) throw new Error(skip);

const members = 3;
const shards = 4;
const uid = '01JTESTCOLLECTIVE';
const runToken = 'f00dfacef00dface';
const tensorSet = 'cd'.repeat(32);
const layout = tensorLayout([
  { name: 'a/kernel', shape: [400, 1000] },
  { name: 'b/bias', shape: [13] },
  { name: 'c/kernel', shape: [150_001] },
]);
const incarnationOf = (member: number): string => `00000000000000a${member}`;
const generation: Generation = {
  number: 4,
  firstStep: 1,
  members: Array.from({ length: members }, (_, i) => ({ incarnation: incarnationOf(i), name: `trainer-${i}` })),
  shardOwners: [0, 1, 2, 0],
};

interface Cluster {
  readonly server: NatsServer;
  readonly collectives: readonly Collective[];
  readonly notices: CollectiveNotice[];
}

async function aCluster(context: TestContext, isMemoryShared = true, bits: 16 | 32 = 32): Promise<Cluster> {
  const server = await startNatsServer(file ?? '');
  const notices: CollectiveNotice[] = [];
  const shared = { natsUrl: server.url, uid, runToken, isMemoryShared };
  const threads = generation.members.map((member) =>
    startCollectiveThread({ ...shared, ...member }, (notice) => notices.push(notice)),
  );
  context.after(async () => {
    await Promise.all(threads.map((thread) => thread.close()));
    await server.stop();
  });
  const collectives = threads.map(({ collective }) => collective);
  await Promise.all(
    collectives.map((collective, rank) =>
      collective.open({ generation, stage: 0, rank, layout, tensorSet, shards, bits }),
    ),
  );
  return { server, collectives, notices };
}

const gradients = new Map<string, Float32Array>();

/** The gradient of one shard in one step, the same for whoever computes it. */
function gradientOf(step: number, shard: number): Float32Array {
  const { uniform } = philox(step, shard);
  const draw = (): Float32Array =>
    Float32Array.from({ length: layout.length }, () => (uniform() - 0.5) * 2 ** (shard * 3 - 6));
  const gradient = gradients.get(`${step} ${shard}`) ?? draw();
  gradients.set(`${step} ${shard}`, gradient);
  return gradient;
}

function exchange({ collectives }: Cluster, step: number): Promise<StepResult[]> {
  return Promise.all(
    collectives.map((collective, rank) => {
      const hosted = [...generation.shardOwners.keys()].filter((shard) => generation.shardOwners[shard] === rank);
      const contributions = hosted.map((shard) => ({
        shard,
        gradient: gradientOf(step, shard),
        count: 16,
        weight: 16,
        loss: 0.5 + shard,
        statistics: BigInt64Array.of(BigInt(shard)),
      }));
      return collective.exchange({ step, acknowledgedSyncPoint: 0, shards: contributions });
    }),
  );
}

const exactSums = new Map<number, ReturnType<typeof sumsByDefinition>>();

/** The sums of a step, tensor by tensor. They take most of a second. */
function sumsByDefinition(step: number) {
  const ofShards = Array.from({ length: shards }, (_, shard) => gradientOf(step, shard));
  return layout.entries.map(({ offset, length }) => {
    const { exponent, sums } = bigSum(ofShards.map((gradient) => gradient.subarray(offset, offset + length)));
    return { offset, length, exponent, wanted: Int32Array.from(sums, Number) };
  });
}

function assertExact(step: number, results: readonly StepResult[]): void {
  const tensors = exactSums.get(step) ?? sumsByDefinition(step);
  exactSums.set(step, tensors);
  for (const [tensor, { offset, length, exponent, wanted }] of tensors.entries()) {
    for (const result of results) {
      assert.equal(result.exponents[tensor], exponent);
      assert.equal(Buffer.compare(bytesOf(result.sums.subarray(offset, offset + length)), bytesOf(wanted)), 0);
    }
  }
  for (const { weight, count, loss, statistics } of results) {
    assert.deepEqual([weight, count, loss, statistics], [64, 64, 8, BigInt64Array.of(6n)]);
  }
}

function bytesOf({ buffer, byteOffset, byteLength }: Int32Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}

test('all-reduce among three trainers is exact while another client publishes garbage on their NATS subjects', {
  skip,
}, async (t) => {
  const cluster = await aCluster(t);
  const stranger = await connectNats({ url: cluster.server.url, name: 'stranger', onLost() {}, onDrain() {} });
  const subjects = generationSubjects(uid, generation.number, 0);
  const garbage = setInterval(() => {
    for (const subject of [subjects.everyone, subjects.member(0), subjects.member(1), subjects.member(2)]) {
      for (const parts of strangeMessages()) stranger.publish(subject, parts);
    }
  }, 2);
  t.after(async () => {
    clearInterval(garbage);
    await stranger.close();
  });
  for (let step = 1; step <= 4; step++) assertExact(step, await exchange(cluster, step));
  clearInterval(garbage);
  await Promise.all(cluster.collectives.map((collective) => collective.close()));
  const reasons = new Set(cluster.notices.map((notice) => (notice.kind === 'refused' ? notice.reason : '')));
  for (const reason of ['notAFrame', 'foreignToken', 'unknownIncarnation', 'corrupt', 'staleGeneration']) {
    assert.ok(reasons.has(reason), `${reason} was not counted, only ${[...reasons]}`);
  }
});

test('trainers that share memory on one machine send no gradients through the broker', { skip }, async (t) => {
  const vectorBytes = layout.length * 4;
  for (const isMemoryShared of [true, false]) {
    const cluster = await aCluster(t, isMemoryShared);
    const listener = await connectNats({ url: cluster.server.url, name: 'listener', onLost() {}, onDrain() {} });
    t.after(() => listener.close());
    let heard = 0;
    listener.subscribe(`thaw.${uid}.>`, (payload) => {
      heard += payload.length;
    });
    await listener.flush();
    for (let step = 1; step <= 3; step++) {
      const results = await exchange(cluster, step);
      assertExact(step, results);
      for (const { bytes } of results) assert.ok(bytes.sent > vectorBytes / 2, `${JSON.stringify(bytes)}`);
    }
    await listener.flush();
    if (isMemoryShared) assert.ok(heard < 30_000, `${heard} bytes`);
    else assert.ok(heard > 3 * vectorBytes, `${heard} bytes`);
  }
});

test('a large training state is broadcast intact to all trainers over shared memory or the broker', {
  skip,
}, async (t) => {
  const sender = 1;
  const parts = Array.from({ length: 4 }, () => new Int32Array(new Uint8Array(randomBytes(8_000_000)).buffer));
  const whole = partLayout({ bytes: 32_000_000, partBytes: 8_000_000 });
  const opening = {
    generation,
    stage: stateTransferStage,
    sender,
    layout: whole,
    shards,
    tensorSet: tensorSetOf(whole),
  };
  for (const isMemoryShared of [true, false]) {
    const { collectives } = await aCluster(t, isMemoryShared);
    await Promise.all(collectives.map((collective, rank) => collective.open({ ...opening, rank })));
    const start = performance.now();
    for (const [i, part] of parts.entries()) {
      const held = collectives.map((_, rank) => (rank === sender ? part : new Int32Array(part.length)));
      await Promise.all(collectives.map((collective, rank) => collective.broadcast(i + 1, held[rank] as Int32Array)));
      for (const one of held) assert.equal(Buffer.compare(bytesOf(one), bytesOf(part)), 0);
    }
    t.diagnostic(`${(32_000 / (performance.now() - start)).toFixed(0)} MB/s`);
  }
});

function strangeMessages(): Uint8Array[][] {
  const header: FrameHeader = {
    runToken: identity64(runToken, 'run token'),
    incarnation: identity64(incarnationOf(1), 'incarnation'),
    generation: generation.number,
    step: 2,
    phase: 2,
    source: 1,
    slice: 0,
    offset: 0,
    count: 4,
    stage: 0,
  };
  const payload = randomBytes(16);
  const frame = (changes: Partial<FrameHeader>) => [encodeHeader({ ...header, ...changes }, payload), payload];
  const corrupt = frame({});
  (corrupt[1] as Buffer) = randomBytes(16);
  return [
    [randomBytes(100)],
    [],
    frame({ runToken: 1n }),
    frame({ incarnation: 2n }),
    frame({ generation: generation.number - 1 }),
    corrupt,
  ];
}

test('all-reduce results stay exact across a broker restart', { skip }, async (t) => {
  const cluster = await aCluster(t);
  assertExact(1, await exchange(cluster, 1));
  const second = exchange(cluster, 2);
  await cluster.server.stop();
  const again = await startNatsServer(file ?? '', ['-p', new URL(cluster.server.url).port]);
  t.after(() => again.stop());
  assertExact(2, await second);
  assertExact(3, await exchange(cluster, 3));
});

test('all-reduce fails with a "not reachable" error when the broker is killed', { skip }, async (t) => {
  const cluster = await aCluster(t);
  assertExact(1, await exchange(cluster, 1));
  const start = performance.now();
  const lost = assert.rejects(exchange(cluster, 2), {
    code: 'BrokerLost',
    message: /NATS at 127\.0\.0\.1:\d+: .*not reachable for \d/,
  });
  await cluster.server.stop();
  await lost;
  t.diagnostic(`lost after ${((performance.now() - start) / 1000).toFixed(1)} s`);
  await assert.rejects(
    cluster.collectives[0]?.open({ generation, stage: 0, rank: 0, layout, tensorSet, shards }) as Promise<void>,
  );
  await Promise.all(cluster.collectives.map((collective) => collective.close()));
});

test('connecting to the broker with wrong credentials fails at the first attempt', { skip }, async (t) => {
  const server = await startNatsServer(file ?? '', ['--auth', 'secret']);
  t.after(() => server.stop());
  const { port } = new URL(server.url);
  const options = { name: 'a', onLost() {}, onDrain() {} };
  const good = await connectNats({ ...options, url: `nats://secret@127.0.0.1:${port}` });
  await good.close();
  const attempts = t.mock.method(Socket.prototype, 'connect');
  const bad = connectNats({ ...options, url: `nats://wrong@127.0.0.1:${port}` });
  await assert.rejects(bad, { code: 'BrokerLost', message: /Authorization Violation/ });
  assert.equal(attempts.mock.calls.filter((call) => JSON.stringify(call.arguments).includes(port)).length, 1);
});

test('16-bit all-reduce halves the traffic and gives every trainer the same approximate sums', {
  skip,
}, async (t) => {
  const sent: number[] = [];
  const found: Int32Array[] = [];
  for (const [isMemoryShared, bits] of [
    [false, 32],
    [false, 16],
    [true, 16],
  ] as const) {
    const results = await exchange(await aCluster(t, isMemoryShared, bits), 1);
    const [{ sums, exponents }] = results as [StepResult];
    for (const result of results) assert.deepEqual(result.sums, sums);
    sent.push(results.reduce((total, { bytes }) => total + bytes.sent, 0));
    found.push(sums.slice());
    if (bits === 32) continue;
    for (const [tensor, { offset, length }] of layout.entries.entries()) {
      const unit = 2 ** -(exponents[tensor] as number);
      const exact = (i: number) =>
        generation.shardOwners.reduce((sum, _, shard) => sum + (gradientOf(1, shard)[i] as number), 0);
      for (let i = offset; i < offset + length; i += 997) {
        const apart = Math.abs((sums[i] as number) * unit - exact(i));
        assert.ok(apart <= shards * unit, `${apart} apart in units of ${unit}`);
      }
    }
  }
  assert.deepEqual(found[1], found[2]);
  assert.ok((sent[1] as number) < 0.52 * (sent[0] as number), `${sent}`);
});
