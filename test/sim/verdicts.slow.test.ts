// Scripted faults that pass, in a simulated job with one shard per trainer. The verdicts on them must pass too.
// SIM_TRAINERS=32 gives the size of the large video job.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPlan, aStage } from '@thaw/coordinator/testing/builders.ts';
import { faultFree, type Scenario, scenarioOf } from './scenario.ts';
import { playScript } from './simulate.ts';

const trainers = Number(process.env.SIM_TRAINERS ?? 6);

/** A step takes four seconds. */
function largeJob(stepsPerEpoch: number, epochs: number): Scenario {
  const stages = [aStage({ stepsPerEpoch, steps: epochs * stepsPerEpoch, advanceOn: null })];
  const samples = { train: 10_000, validation: 1000, test: 1000 };
  const plan = aPlan({
    shards: trainers,
    replicas: trainers,
    trainersMax: trainers,
    stages,
    samples,
    maxBadSamples: 0.05,
  });
  return { ...faultFree(scenarioOf(1)), plan, localSteps: [1], compute: [4000, 4000], machines: 0, nodes: 4 };
}

test('a trainer that is slow for ten rounds is idled, and trains again within ten minutes', async (context) => {
  const times = { slow: 0, idle: 0, back: 0 };
  const { failure } = await playScript(largeJob(1000, 1), ({ trainers: all, coordinator, time }) => {
    const [victim] = all.values();
    const step = victim?.link.board.get('step') ?? 0;
    if (!victim || step < 1) return false;
    times.slow ||= time.now;
    victim.slowness = coordinator.state.reachedStep <= 10 ? 3 : 1;
    if (coordinator.state.idle?.members.includes(victim.incarnation)) times.idle ||= time.now;
    if (times.idle > 0 && step > 20) times.back = time.now;
    return times.back > 0 || time.now - times.slow > 600_000;
  });
  context.diagnostic(
    `idle after ${(times.idle - times.slow) / 1000} s, training after ${(times.back - times.slow) / 1000} s`,
  );
  assert.deepEqual([failure, times.idle > 0, times.back > 0], [null, true, true]);
});

test('a prefix that is denied for a minute across the end of an epoch loses no sample twice', async (context) => {
  const { world, failure } = await playScript(largeJob(22, 2), ({ coordinator, policyFaults, time }) => {
    if (coordinator.state.reachedStep >= 10) policyFaults.deniedUntil ||= time.now + 60_000;
    return false;
  });
  const skipped = [...world.checks.skippedEpochs.values()].map((epochs) => [...epochs].join());
  context.diagnostic(`${skipped.length} samples were skipped`);
  const { phase, badSamples } = world.coordinator.state;
  assert.deepEqual([failure, phase, [...new Set(skipped)]], [null, 'Succeeded', ['0', '1']]);
  assert.deepEqual([badSamples.counts.train, badSamples.recovered?.train], [skipped.length, skipped.length]);
});
