import assert from 'node:assert/strict';
import { test } from 'node:test';
import { philox } from '@thaw/common/random/stream.ts';
import { bigSum } from '../../../../test/support/big-sum.ts';
import { type NetworkOptions, type NetworkResult, runNetwork } from '../../../../test/support/exchange-network.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { geometryDefaults } from './geometry.ts';

/** Small frames and slices, so that short vectors have many of each. */
const smallGeometry = { ...geometryDefaults, sliceBytesMin: 64, frameBytes: 32 };
const noFaults = { drop: 0, repeat: 0, spoil: 0, forge: 0 };

function aRun(seed: number, changes: Partial<NetworkOptions> & { members: number; tensorLengths: number[] }) {
  const { uniform } = philox(seed, 1);
  const shards = changes.shardOwners?.length ?? changes.members;
  const steps = changes.steps ?? 3;
  const length = changes.tensorLengths.reduce((total, tensor) => total + tensor, 0);
  const gradient = (): Float32Array => {
    const magnitude = 2 ** Math.floor(uniform() * 60 - 40);
    return Float32Array.from({ length }, () => (uniform() < 0.1 ? 0 : (uniform() - 0.5) * magnitude));
  };
  return {
    shardOwners: Array.from({ length: shards }, (_, shard) => shard % changes.members),
    steps,
    geometry: smallGeometry,
    gradients: Array.from({ length: steps }, () => Array.from({ length: shards }, gradient)),
    faults: noFaults,
    faultyDeliveries: 20_000,
    random: uniform,
    ...changes,
  } satisfies NetworkOptions;
}

function assertExact(options: NetworkOptions, { members }: NetworkResult): void {
  for (const [step, shards] of options.gradients.entries()) {
    let offset = 0;
    for (const [tensor, length] of options.tensorLengths.entries()) {
      const { exponent, sums } = bigSum(shards.map((shard) => shard.subarray(offset, offset + length)));
      for (const { sums: sumCount, outcomes } of members) {
        assert.equal(outcomes[step]?.exponents[tensor], exponent);
        const found = Array.from(sumCount[step]?.subarray(offset, offset + length) ?? [], BigInt);
        assert.deepEqual(found, sums);
      }
      offset += length;
    }
    const [first, ...others] = members.map(({ outcomes }) => outcomes[step]);
    for (const other of others) assert.deepEqual(other, first);
    assert.equal(first?.weight, shards.length);
    const all = BigInt(shards.length);
    const numbers = (all * (all - 1n)) / 2n;
    assert.deepEqual(first?.statistics, BigInt64Array.of(all * 2n ** 55n + numbers, -3n * numbers));
  }
}

const shapes = fc.record({
  seed: fc.integer({ min: 0, max: 2 ** 31 }),
  members: fc.integer({ min: 1, max: 8 }),
  moreShards: fc.integer({ min: 0, max: 5 }),
  tensorLengths: fc.array(fc.integer({ min: 0, max: 90 }), { minLength: 1, maxLength: 5 }),
});

test('the all-reduce matches a BigInt reference sum for any number of members', () => {
  fc.assert(
    fc.property(shapes, ({ seed, members, moreShards, tensorLengths }) => {
      const shardOwners = Array.from({ length: members + moreShards }, (_, shard) => (shard * 5) % members);
      const options = aRun(seed, { members, tensorLengths, shardOwners });
      assertExact(options, runNetwork(options));
    }),
    { numRuns: 100 },
  );
});

test('the all-reduce finishes with exact sums despite lost, repeated, reordered, corrupt and forged frames', () => {
  const chance = fc.double({ min: 0, max: 0.4, noNaN: true });
  const faults = fc.record({ drop: chance, repeat: chance, spoil: chance, forge: chance });
  fc.assert(
    fc.property(shapes, faults, ({ seed, members, tensorLengths }, chances) => {
      const options = aRun(seed, { members, tensorLengths, faults: chances, faultyDeliveries: 2000 });
      assertExact(options, runNetwork(options));
    }),
    { numRuns: 100 },
  );
});

test('members with all-zero gradients still receive the exact sums', () => {
  const chance = fc.double({ min: 0, max: 0.4, noNaN: true });
  const faults = fc.record({ drop: chance, repeat: chance, spoil: chance, forge: chance });
  fc.assert(
    fc.property(
      shapes,
      fc.option(faults),
      fc.integer({ min: 1, max: 255 }),
      ({ seed, members, tensorLengths }, chances, giving) => {
        const machine = BigInt(seed % 2);
        const options = aRun(seed, {
          members,
          tensorLengths,
          machine,
          faults: chances ?? noFaults,
          faultyDeliveries: 2000,
        });
        for (const shards of options.gradients) {
          for (const [shard, gradient] of shards.entries()) if (((giving >> shard) & 1) === 0) gradient.fill(0);
        }
        assertExact(options, runNetwork(options));
      },
    ),
    { numRuns: 200 },
  );
});

test('an all-reduce on one machine sends fewer bytes if only one member has non-zero gradients', () => {
  const geometry = { ...smallGeometry, frameBytes: 2048 };
  const bytesOf = (members: number, contributors: number, machine = 1n): number => {
    const options = aRun(7, { members, tensorLengths: [8000], steps: 1, geometry, faultyDeliveries: 0, machine });
    for (const gradient of options.gradients[0]?.slice(contributors) ?? []) gradient.fill(0);
    const result = runNetwork(options);
    assertExact(options, result);
    return result.sentBytes;
  };
  // Each contributor sends three quarters of the vector to the owners, which send all of it to three peers.
  const part = bytesOf(4, 1) / bytesOf(4, 4);
  assert.ok(Math.abs(part - (0.75 + 3) / (3 + 3)) < 0.02, `${part} of the bytes`);
  assert.equal(bytesOf(4, 1, 0n), bytesOf(4, 4), 'between machines zeros are sent for flow control');
});

test('a dropped frame does not stall an all-reduce in which only one member has non-zero gradients', () => {
  const timeOf = (drop: number): number => {
    const faults = { ...noFaults, drop };
    const options = aRun(9, { members: 2, tensorLengths: [8000], steps: 1, faults });
    options.gradients[0]?.[1]?.fill(0);
    const result = runNetwork(options);
    assertExact(options, result);
    return result.milliseconds;
  };
  const [undisturbed, disturbed] = [timeOf(0), timeOf(0.002)];
  assert.ok(disturbed < undisturbed + 2000, `${disturbed} ms; undisturbed ${undisturbed} ms`);
});

test('all-reduce sums are the same however many members the data shards are divided among', () => {
  const gradients = aRun(5, { members: 8, tensorLengths: [40, 1, 77] }).gradients;
  const sums = [1, 2, 3, 5, 8].map((members) => {
    const shardOwners = Array.from({ length: 8 }, (_, shard) => shard % members);
    const result = runNetwork(aRun(members, { members, tensorLengths: [40, 1, 77], shardOwners, gradients }));
    return result.members[0]?.sums.map((step) => [...step]);
  });
  for (const other of sums) assert.deepEqual(other, sums[0]);
});

test('an all-reduce with a single member sends nothing', () => {
  const options = aRun(3, { members: 1, tensorLengths: [50, 7] });
  const result = runNetwork(options);
  assertExact(options, result);
  assert.equal(result.sentBytes, 0);
});

test('the all-reduce counts rejected frames by reason, such as a wrong token or a stale step', () => {
  const faults = { drop: 0, repeat: 0, spoil: 0.1, forge: 1 };
  const result = runNetwork(aRun(11, { members: 3, tensorLengths: [300], faults }));
  const reasons = new Set(result.members.flatMap(({ refused }) => [...refused.keys()]));
  for (const reason of ['foreignToken', 'unknownIncarnation', 'staleGeneration', 'aheadStep', 'staleStep', 'corrupt']) {
    assert.ok(reasons.has(reason), `${reason} is missing of ${[...reasons]}`);
  }
});

test('all members learn which tensors are non-finite, even if only one shard has NaN or infinity', () => {
  const options = aRun(2, { members: 3, tensorLengths: [5, 6, 7], steps: 1 });
  const [shard] = options.gradients[0] as Float32Array[];
  (shard as Float32Array)[6] = Number.NaN;
  (shard as Float32Array)[17] = Number.NEGATIVE_INFINITY;
  const { members } = runNetwork(options);
  for (const { outcomes } of members) assert.deepEqual(outcomes[0]?.nonFinite, [1, 2]);
});

test('if all gradients are zero, members exchange only step metadata', () => {
  const zeros = [[new Float32Array(900), new Float32Array(900)]];
  const options = aRun(4, { members: 2, tensorLengths: [600, 300], steps: 1, gradients: zeros });
  const result = runNetwork(options);
  assertExact(options, result);
  assert.equal(result.deliveries, 2);
});

test("an all-reduce fails if the members' statistics vectors differ in length", () => {
  const options = aRun(4, { members: 2, tensorLengths: [3], steps: 1 });
  assert.throws(() => runNetwork({ ...options, measures: (shard) => (shard === 0 ? 2 : 1) }), {
    code: 'ProtocolViolation',
    message: /step 1 with [12] and [12] statistics/,
  });
});

const placements = fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { minLength: 2, maxLength: 9 });

test('a hierarchical all-reduce gives exact sums for any placement of members on nodes', () => {
  fc.assert(
    fc.property(shapes, placements, ({ seed, tensorLengths, moreShards }, nodes) => {
      const options = aRun(seed, {
        members: nodes.length,
        tensorLengths,
        shardOwners: Array.from({ length: 1 + moreShards }, (_, shard) => (shard * 5) % nodes.length),
        geometry: { ...smallGeometry, windowChunks: 1 + (seed % 2), nodes },
        faults: { drop: 0.1, repeat: 0.1, spoil: 0.05, forge: 0.05 },
        faultyDeliveries: 1000,
      });
      assertExact(options, runNetwork(options));
    }),
    { numRuns: 60, seed: 76 },
  );
});

test('a hierarchical all-reduce sends no more data between nodes than a ring all-reduce', () => {
  const length = 720;
  fc.assert(
    fc.property(placements, (nodes) => {
      const hosts = new Set(nodes);
      fc.pre(hosts.size > 1);
      const slow = { steps: 1, faultyDeliveries: 0, tickMilliseconds: nodes.length > 3 ? 100 : 1000 };
      const { chunks } = runNetwork(
        aRun(1, { ...slow, members: nodes.length, tensorLengths: [length], geometry: { ...smallGeometry, nodes } }),
      );
      assert.ok(!chunks.some(({ isRetransmission }) => isRetransmission));
      for (const host of hosts) {
        const sent = chunks
          .filter(({ from, to }) => nodes[from] === host && nodes[to] !== host)
          .reduce((sum, { count }) => sum + count, 0);
        assert.ok(sent <= (1.02 * 2 * length * (hosts.size - 1)) / hosts.size, `${host} sent ${sent}`);
      }
    }),
    { numRuns: 30, seed: 76 },
  );
});
