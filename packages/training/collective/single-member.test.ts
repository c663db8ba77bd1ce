import assert from 'node:assert/strict';
import { after, before, mock, test } from 'node:test';
import { setInterval as every } from 'node:timers/promises';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { reduce } from '../../../test/support/production-step.ts';
import { singleMemberCollective, singleMemberGeneration } from './single-member.ts';

const layout = tensorLayout([
  { name: 'head/bias', shape: [3] },
  { name: 'head/kernel', shape: [700, 3] },
]);
const shards = 5;

// Deferred garbage collection runs only when a test triggers it.
before(() => mock.timers.enable({ apis: ['setTimeout'] }));
after(() => mock.timers.reset());

test('a single-member all-reduce gives the same integer sums as a multi-member all-reduce', async () => {
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(shards, 'alone');
  await collective.open({ generation, stage: 0, rank: 0, layout, tensorSet: 'ab'.repeat(32), shards });
  for (const step of [1, 2, 3]) {
    const gradients = Array.from({ length: shards }, (_, shard) => {
      const stream = keyedStream(step, 'probe', shard);
      return Float32Array.from({ length: layout.length }, () => stream.uniform() - 0.5);
    });
    const contributions = gradients.map((gradient, shard) => {
      return { shard, gradient, count: 4, weight: 4, loss: 0.5 + shard };
    });
    const result = await collective.exchange({ step, acknowledgedSyncPoint: 0, shards: contributions });
    const expected = reduce(layout, gradients, { step, weight: 20 });
    assert.deepEqual(result.sums, expected.sums);
    assert.deepEqual(result.exponents, expected.exponents);
    assert.deepEqual([result.weight, result.count, result.loss], [20, 20, 12.5]);
    assert.deepEqual(result.bytes, { sent: 0, received: 0 });
  }
  await collective.close();
});

test('an all-reduce with one trainer sums the sample counts, weights, losses and statistics of all shards', async () => {
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(2, 'alone');
  await collective.open({ generation, stage: 0, rank: 0, layout, tensorSet: 'ab'.repeat(32), shards: 2 });
  const shards = [
    { shard: 0, gradient: null, count: 2, weight: 0.5, loss: 8, statistics: BigInt64Array.of(1n, -2n) },
    { shard: 1, gradient: null, count: 3, weight: 0.25, loss: 16, statistics: BigInt64Array.of(10n, 20n) },
  ];
  const found = await collective.exchange({ step: 1, acknowledgedSyncPoint: 7, shards });
  assert.deepEqual(
    [found.count, found.weight, found.loss, ...found.statistics, found.acknowledgedSyncPoint],
    [5, 0.75, 24, 11n, 18n, 7],
  );
  await collective.close();
});

test('an all-reduce with one trainer accepts gradients in ordinary arrays as well as in all-reduce buffers', async () => {
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(4, 'alone');
  await collective.open({ generation, stage: 0, rank: 0, layout, tensorSet: 'ab'.repeat(32), shards: 4 });
  const elsewhere = new Float32Array(layout.length).fill(3);
  const [first, second] = [collective.gradientAt(3).fill(1), collective.gradientAt(1).fill(2)];
  const shards = [first, elsewhere, second].map((gradient, shard) => {
    return { shard, gradient, count: 1, weight: 1, loss: 1 };
  });
  const { sums } = await collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards });
  const values = [1, 3, 2].map((value) => new Float32Array(layout.length).fill(value));
  assert.deepEqual(sums, reduce(layout, values, { step: 1, weight: 3 }).sums);
  assert.deepEqual([first, second], [values[0], values[2]]);
  await collective.close();
});

test('a shard without a gradient counts as zeros in the sum', async () => {
  const collective = singleMemberCollective();
  await collective.open({
    generation: singleMemberGeneration(2, 'alone'),
    stage: 0,
    rank: 0,
    layout,
    tensorSet: 'ab'.repeat(32),
    shards: 2,
  });
  const gradient = Float32Array.from({ length: layout.length }, (_, i) => i - 7);
  const sums = { count: 1, weight: 1, loss: 1 };
  const shards = [gradient, null].map((given, shard) => ({ shard, gradient: given, ...sums }));
  const result = await collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards });
  const zeros = new Float32Array(layout.length);
  assert.deepEqual(result.sums, reduce(layout, [gradient, zeros], { step: 1, weight: 2 }).sums);
  await collective.close();
});

test('a single-member collective frees the memory of gradient buffers that it no longer uses', {
  timeout: 30_000,
}, async () => {
  const megabytes = (): number => process.memoryUsage().rss / 1e6;
  const collective = singleMemberCollective();
  const open = (length: number) => {
    const one = tensorLayout([{ name: 'head/kernel', shape: [length] }]);
    const generation = singleMemberGeneration(4, 'alone');
    return collective.open({ generation, stage: 0, rank: 0, layout: one, tensorSet: 'ab'.repeat(32), shards: 4 });
  };
  const fill = (): void => {
    for (const shard of [0, 1, 2, 3]) collective.gradientAt(shard).fill(1);
  };
  for (const letGo of [() => open(3), () => collective.close()]) {
    await open(16_000_000);
    fill();
    const full = megabytes();
    await letGo();
    mock.timers.tick(60_000);
    // V8 would not collect these 256 MB on its own within a second.
    let polls = 0;
    for await (const _ of every(10)) if (megabytes() <= full - 200 || ++polls === 100) break;
    assert.ok(megabytes() <= full - 200, `${Math.round(megabytes())} MB of ${Math.round(full)} are still there`);
  }
});

test('an all-reduce reports the index of the tensor whose gradient contains NaN', async () => {
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(1, 'alone');
  await collective.open({ generation, stage: 0, rank: 0, layout, tensorSet: 'ab'.repeat(32), shards: 1 });
  const gradient = new Float32Array(layout.length);
  gradient[5] = Number.NaN;
  const shard = { shard: 0, gradient, count: 1, weight: 1, loss: 1 };
  const { nonFinite } = await collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards: [shard] });
  assert.deepEqual(nonFinite, [1]);
  await collective.close();
});

test('setting up a one-trainer all-reduce with a malformed member ID fails with an error that quotes the ID', async () => {
  const generation = { ...singleMemberGeneration(1, 'alone'), members: [{ incarnation: 'odd', name: 'alone' }] };
  const opening = singleMemberCollective().open({
    generation,
    stage: 0,
    rank: 0,
    layout,
    tensorSet: 'ab'.repeat(32),
    shards: 1,
  });
  await assert.rejects(opening, { code: 'ProtocolViolation', message: /^the incarnation of alone is "odd"/ });
});
