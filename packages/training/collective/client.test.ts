import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { collectiveClient } from './client.ts';
import type { OpenOptions } from './collective.ts';
import type { Outcome } from './core/outcome.ts';
import type { FromServer, ToServer } from './messages.ts';
import { stepBuffers } from './shared-buffers.ts';
import { serveSingleMember, singleMemberGeneration } from './single-member.ts';

const layout = tensorLayout([{ name: 'head/bias', shape: [3] }]);
const opening = {
  generation: singleMemberGeneration(1, 'alone'),
  stage: 0,
  rank: 0,
  layout,
  tensorSet: 'ab'.repeat(32),
  shards: 1,
};

test('opening the collective client again cancels an open() that is still pending', {
  timeout: 30_000,
}, async (context) => {
  const { port1, port2 } = new MessageChannel();
  serveSingleMember(port2);
  const collective = collectiveClient(port1);
  // If this fails, anything left open would keep the process alive.
  context.after(() => {
    port1.postMessage({ kind: 'close' } satisfies ToServer);
    port1.close();
  });
  const overtaken = assert.rejects(collective.open(opening), {
    code: 'Cancelled',
    message: /^opening .*reopened$/,
  });
  const other = collective.open({ ...opening, stage: 1 });
  await overtaken;
  await other;
  const gradient = new Float32Array(layout.length).fill(1);
  const shard = { shard: 0, gradient, count: 2, weight: 2, loss: 1 };
  const { count } = await collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards: [shard] });
  assert.equal(count, 2);
  await collective.close();
});

test('an all-reduce client that lost its broker while closing fails with BrokerLost when it is opened again', {
  timeout: 30_000,
}, async (context) => {
  const { port1, port2 } = new MessageChannel();
  context.after(() => port1.close());
  port2.on('message', (message: ToServer) => {
    const answer: FromServer =
      message.kind === 'open'
        ? { kind: 'opened', opening: message.opening.opening, machine: 0n }
        : { kind: 'failed', code: 'BrokerLost', message: 'the broker is gone' };
    port2.postMessage(answer);
  });
  const collective = collectiveClient(port1);
  await collective.open(opening);
  await collective.close();
  await assert.rejects(collective.open(opening), { code: 'BrokerLost' });
});

/** A collective whose other end is the test. */
function played(context: TestContext) {
  const { port1, port2 } = new MessageChannel();
  context.after(() => port1.close());
  const collective = collectiveClient(port1);
  const post = (message: FromServer): void => port2.postMessage(message);
  const open = async (number: number, changes: Partial<OpenOptions> = {}): Promise<void> => {
    const opened = collective.open({ ...opening, ...changes });
    post({ kind: 'opened', opening: number, machine: 0n });
    await opened;
  };
  const exchange = (step: number) => collective.exchange({ step, acknowledgedSyncPoint: 0, shards: [] });
  const heard = () => receiveMessageOnPort(port2)?.message;
  return { collective, port1, port2, post, open, exchange, heard };
}

test('the collective client ignores all-reduce results from other steps or from before it was reopened', async (context) => {
  const { collective, post, open, exchange } = played(context);
  const outside = /gradients may only/;
  assert.throws(() => collective.gradientAt(0), outside);
  await open(1);
  const overtaken = assert.rejects(exchange(5), {
    code: 'Cancelled',
    message: /step 5 .*reopened$/,
  });
  await open(2);
  await overtaken;
  const result = exchange(5);
  assert.throws(() => collective.gradientAt(0), outside);
  const costs = { seconds: { announce: 0, reduce: 0 }, bytes: { sent: 0, received: 0 } };
  const done = (number: number, step: number, loss: number): void =>
    post({ kind: 'done', opening: number, outcome: { step, loss } as Outcome, ...costs });
  done(1, 5, 10);
  done(2, 4, 20);
  done(2, 5, 30);
  assert.equal((await result).loss, 30);
  assert.equal(collective.gradientAt(0).length, layout.length);
});

test('after the broker connection is lost, the current all-reduce and all later ones fail', async (context) => {
  const { collective, post, open, exchange } = played(context);
  const failure = { code: 'BrokerLost', message: 'the broker is gone' };
  await open(1);
  const underWay = exchange(1);
  post({ kind: 'failed', ...failure });
  await assert.rejects(underWay, failure);
  await assert.rejects(exchange(2), failure);
  await collective.close();
});

test("a collective server failure rejects the client's pending open()", async (context) => {
  const { collective, post } = played(context);
  post({ kind: 'failed', code: 'SetupMissing', message: 'the broker takes too little' });
  await assert.rejects(collective.open(opening), { code: 'SetupMissing' });
});

test('closing an all-reduce client that is still opening cancels the opening and notifies the server', async (context) => {
  const { collective, port2, post } = played(context);
  const givenUp = assert.rejects(collective.open(opening), {
    code: 'Cancelled',
    message: /the collective was closed$/,
  });
  const closing = collective.close();
  const heard = [receiveMessageOnPort(port2), receiveMessageOnPort(port2)].map((one) => one?.message.kind);
  post({ kind: 'closed' });
  await Promise.all([givenUp, closing]);
  assert.deepEqual(heard, ['open', 'close']);
});

for (const [what, changes, expected] of [
  ['gradients have 32 bits by default', {}, { bits: 32, sender: null, vectors: 3 }],
  ['gradients use the requested bit width', { bits: 16 }, { bits: 16, sender: null, vectors: 3 }],
  ['a broadcast always uses 32 bits and a single vector', { bits: 16, sender: 0 }, { bits: 32, sender: 0, vectors: 1 }],
] as const) {
  test(what, async (context) => {
    const { open, heard } = played(context);
    await open(1, { shards: 3, ...changes });
    const { bits, sender, memory } = heard().opening;
    assert.deepEqual({ bits, sender, vectors: memory.shards }, expected);
  });
}

test('the message that starts an all-reduce lists only the shards that have gradients', async (context) => {
  const { collective, open, heard } = played(context);
  await open(1, { shards: 8 });
  heard();
  const sums = { count: 1, weight: 1, loss: 1 };
  const shards = [
    { shard: 4, gradient: Float32Array.of(1, 2, 3), ...sums },
    { shard: 5, gradient: null, ...sums },
    { shard: 6, gradient: collective.gradientAt(0), ...sums },
  ];
  void collective.exchange({ step: 9, acknowledgedSyncPoint: 0, shards });
  const { announcement: _, ...begun } = heard();
  assert.deepEqual(begun, { kind: 'begin', opening: 1, step: 9, gradients: [1, 0], shards: [4, 6] });
});

test('a gradient buffer keeps its contents when the all-reduce is set up again for a new trainer group', async (context) => {
  const { collective, open } = played(context);
  const size = { length: layout.length, shards: 3 };
  collective.reserve(size, 1);
  await open(1);
  collective.gradientAt(2).set([1, 2, 3]);
  collective.reserve(size, 3);
  await open(2, { shards: 3 });
  assert.deepEqual([...collective.gradientAt(2)], [1, 2, 3]);
});

test("the collective client keeps the trainer's process alive only while it awaits a reply", async (context) => {
  const { collective, port1, post, exchange } = played(context);
  const port = port1 as typeof port1 & { hasRef(): boolean };
  const keepsAlive = async (work: Promise<unknown>, answer: FromServer): Promise<boolean[]> => {
    const meanwhile = port.hasRef();
    post(answer);
    await work;
    return [meanwhile, port.hasRef()];
  };
  const done = { kind: 'done', opening: 1, outcome: { step: 1 } } as FromServer;
  assert.deepEqual(await keepsAlive(collective.open(opening), { kind: 'opened', opening: 1, machine: 0n }), [
    true,
    false,
  ]);
  assert.deepEqual(await keepsAlive(exchange(1), done), [true, false]);
  assert.deepEqual(await keepsAlive(collective.close(), { kind: 'closed' }), [true, false]);
  assert.throws(() => exchange(2), /exchange before open/);
});

test('the collective client throws on a wrong gradient length, concurrent steps or an invalid broadcast', async (context) => {
  const { collective, open, exchange } = played(context);
  await open(1);
  const shards = [{ shard: 0, gradient: new Float32Array(2), count: 1, weight: 1, loss: 1 }];
  assert.throws(() => collective.exchange({ step: 5, acknowledgedSyncPoint: 0, shards }), /step 5 .* 2; expected 3/);
  await assert.rejects(collective.broadcast(1, new Int32Array(3)), /broadcast without a sender/);
  await open(2, { sender: 0 });
  await assert.rejects(collective.broadcast(1, new Int32Array(4)), /4 words; at most 3 fit/);
  void collective.broadcast(1, new Int32Array(3));
  assert.throws(() => exchange(2), /step 2 .*in progress/);
});

test("the collective client quantizes gradients only after receiving the current step's quantization scale", async (context) => {
  const { collective, post, open, heard } = played(context);
  const members = ['a', 'b'].map((name) => ({ name, incarnation: name.repeat(16) }));
  await open(1, { generation: { ...opening.generation, members } });
  const { memory } = heard().opening;
  const replies = [false, true, true];
  const write = (piece: number, exponents: Int32Array, parts: Int32Array): boolean => {
    parts.fill(piece + (exponents[0] as number), 2 * piece, 2 + piece);
    return replies.shift() ?? assert.fail('out of memory');
  };
  const read: number[] = [];
  const measured = { maxima: Uint32Array.of(5), statistics: BigInt64Array.of(2n) };
  const summed = { ...measured, pieceEnds: [2, 3], write, read: (piece: number) => void read.push(piece) };
  const shards = [{ shard: 0, gradient: null, count: 1, weight: 1, loss: 1, statistics: BigInt64Array.of(1n) }];
  const result = collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards, summed });
  const { announcement, pieceEnds } = heard();
  assert.deepEqual([...pieceEnds, ...announcement.maxima, ...announcement.statistics], [2, 3, 5, 1n, 2n]);
  for (const step of [9, 1]) post({ kind: 'reduced', opening: 1, step, piece: step });
  for (const step of [9, 1, 1, 1])
    post({ kind: 'scaled', opening: 1, step, exponents: Int32Array.of(7), order: [1, 0] });
  await assert.rejects(result, /out of memory/);
  const written = (pieces: number) => ({ kind: 'written', opening: 1, step: 1, pieces });
  assert.deepEqual([heard(), heard(), heard()], [written(1), written(2), undefined]);
  assert.deepEqual([[...stepBuffers(memory, 1).parts], read], [[7, 7, 8], [1]]);
});
