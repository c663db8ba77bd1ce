// Simulates whole jobs with changing membership, from fixed seeds and from fresh ones. bugs.slow.test.ts checks that
// the simulation detects bugs.

import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { simulate } from './simulate.ts';

/** The fixed seeds, including some that once exposed a bug. */
const fixedSeeds = [...Array.from({ length: 50 }, (_, i) => i + 1), 1941, 100_100, 502_626, 1_003_864, 4_150_531_487];
const freshSeedCount = 10;

async function assertSeedPasses(seed: number): Promise<void> {
  const { failure, journal } = await simulate(seed);
  const story = [...journal.faultLines, 'last events:', ...journal.newest].join('\n');
  assert.equal(failure, null, `npm run sim -- --seed ${seed}\n${story}\nSEED=${seed}: ${failure}`);
}

describe('a simulated job with faults and membership changes', () => {
  it('keeps all invariants and ends with the outcome of a fault-free run, for fixed seeds', async () => {
    for (const seed of fixedSeeds) await assertSeedPasses(seed);
  });

  it('keeps all invariants and ends with the outcome of a fault-free run, for fresh seeds', async (test) => {
    const first = Date.now() % 2 ** 32;
    test.diagnostic(`seeds ${first} to ${first + freshSeedCount - 1}`);
    for (let seed = first; seed < first + freshSeedCount; seed++) await assertSeedPasses(seed);
  });
});

test('the simulator produces the same events for the same seed, and different events for another seed', async () => {
  const digestOf = async (seed: number): Promise<string> => (await simulate(seed)).journal.digest();
  const [first, second, other] = [await digestOf(5), await digestOf(5), await digestOf(6)];
  assert.equal(first, second);
  assert.notEqual(first, other);
});
