import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { exchangeCosts } from './cost-constants.ts';
import { bestTrainers, estimateStage, passSeconds, trainersToCompare } from './scale-estimate.ts';
import { defaultTopology, exchangeSeconds, networkBytes, stepTime, type Topology } from './step-time.ts';

const times = { readSeconds: 0.02, computingShare: 1, stage: { frozenSeconds: 0.03, shardSeconds: 0.1 } };

it('estimated feature extraction and epoch times decrease as trainers are added', () => {
  const stage = { shards: 8, stepsPerEpoch: 10, localSteps: 1, wireBytes: 0, passes: 1000 };
  const estimates = [1, 2, 5].map((trainers) => estimateStage(stage, times, trainers));
  assert.deepEqual(
    estimates.map(({ firstPassSeconds }) => firstPassSeconds),
    [50, 25, 10],
  );
  assert.deepEqual(
    estimates.map(({ epochSeconds }) => epochSeconds.toFixed(2)),
    ['8.00', '4.02', '2.02'],
  );
});

it('the feature extraction time estimate assumes that data loading runs in parallel with computation', () => {
  const pass = (readSeconds: number, computingShare: number): string =>
    passSeconds({ ...times, readSeconds, computingShare }).toFixed(3);
  // On a GPU, on one of two CPU cores, and on a single core.
  assert.deepEqual([pass(0.02, 0), pass(0.02, 0.5), pass(0.02, 1)], ['0.030', '0.035', '0.050']);
  assert.deepEqual([pass(0.05, 0), pass(0.01, 0.5)], ['0.050', '0.030']);
});

it('the advised trainer count falls to 1 if exchanging the gradients takes too long', () => {
  const best = (wireBytes: number): number =>
    bestTrainers(
      trainersToCompare(8).map((trainers) =>
        estimateStage({ shards: 8, stepsPerEpoch: 10, localSteps: 1, wireBytes, passes: 0 }, times, trainers),
      ),
    );
  assert.deepEqual([0, 4e6, 100e6].map(best), [8, 8, 1]);
});

it('scaling is estimated for trainer counts that are powers of two, and for the maximum count', () => {
  assert.deepEqual([1, 2, 6, 8].map(trainersToCompare), [[1], [1, 2], [1, 2, 4, 6], [1, 2, 4, 8]]);
});

it('the estimated all-reduce traffic per trainer is less than twice the gradient size', () => {
  assertNear(
    [1, 2, 4, 16].map((trainers) => exchangeSeconds(trainers, 125e6)),
    [0, 1.002, 1.502, 1.877],
    1e-9,
  );
});

const { latencySeconds, cpuSecondsPerByte, threadShare, sharedMemorySecondsPerByte } = exchangeCosts;

it('on a fast network, the gradient exchange time is estimated from CPU cost rather than bandwidth', () => {
  const seconds = (changes: Partial<Topology>): number =>
    exchangeSeconds(2, 1e9, { ...defaultTopology, linkBitsPerSecond: 100e9, ...changes }) - latencySeconds;
  const [tls, plaintext] = [1e9 * cpuSecondsPerByte.tls, 1e9 * cpuSecondsPerByte.plaintext];
  assertNear(
    [{}, { coresPerTrainer: 1 }, { coresPerTrainer: 0.5 }, { coresPerTrainer: 1, hasTls: false }].map(seconds),
    [threadShare * tls, tls, 2 * tls, plaintext],
    1e-9,
  );
});

it('the gradient exchange time estimate distinguishes shared memory from network transfers', () => {
  const seconds = (changes: Partial<Topology>): number =>
    exchangeSeconds(2, 1e9, { ...defaultTopology, trainersPerNode: 2, ...changes }) - latencySeconds;
  const shared = 1e9 * sharedMemorySecondsPerByte;
  assertNear(
    [{ sharesMemory: true }, { sharesMemory: true, coresPerTrainer: 0.5 }, { coresPerTrainer: 1 }].map(seconds),
    [shared, 2 * shared, 1e9 * cpuSecondsPerByte.tls],
    1e-9,
  );
});

it('the step time estimate for local SGD spreads the communication time over the local steps', () => {
  const step = { shards: 4, stepsPerEpoch: 10, localSteps: 4, wireBytes: 125e6, shardSeconds: 1, fixedSeconds: 0.5 };
  const { stepSeconds, exchangeSeconds: exchange } = stepTime(step, 2, defaultTopology);
  assertNear([exchange, stepSeconds], [0.3 * 1.002, 2.5 + 0.3 * 1.002], 1e-9);
});

it('the gradient exchange estimate counts network traffic only between nodes, not within a node', () => {
  const topology = { ...defaultTopology, trainersPerNode: 4, sharesMemory: true };
  const counts = [2, 4, 5, 16];
  const within = latencySeconds + 125e6 * sharedMemorySecondsPerByte;
  assertNear(
    counts.map((trainers) => exchangeSeconds(trainers, 125e6, topology)),
    [within, within, within + 1.002, within + 1.502],
    1e-9,
  );
  assert.deepEqual(
    counts.map((trainers) => networkBytes(trainers, 10, topology)),
    [0, 0, 20, 60],
  );
});

it('the advised trainer count never exceeds the number of data shards', () => {
  const stage = { shards: 2, stepsPerEpoch: 10, localSteps: 1, wireBytes: 1e6, passes: 0 };
  const estimates = [1, 2, 4].map((trainers) => estimateStage(stage, times, trainers));
  assert.deepEqual([bestTrainers(estimates), estimates[2]?.epochSeconds], [2, estimates[1]?.epochSeconds]);
});
