// The contract of a Replica, on the host path and on the device path. Both run on the CPU here.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sumVectors } from '@thaw/common/wire/frames/announcement.ts';
import { liveDeviceTensors } from '@thaw/engine/device/device.ts';
import { stateDigest, valuesOf } from '@thaw/training/state/train-state.ts';
import { type Case, microBatch, type Opened, optimizers, stateDistances, using } from '../support/opened-step.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const steps = 3;
const shards = [[1, 2, 1, 1], [1, 1, 1, 1], [1, 1, 1, 0]]; // biome-ignore format: a table
const everything = {
  shards,
  batchNorm: 'train',
  emaDecay: 0.9,
  l2sp: 0.1,
  clipNorm: 0.5,
} as const;

/** Starts round `number`, and takes the steps of some shards. A device updates ahead in every second round. */
function localSteps({ step, batchAt, layout }: Opened, number: number, own: readonly number[], learningRate = 0.01) {
  const first = 1 + number * steps;
  const learningRates = Array.from({ length: steps }, (_, i) => learningRate * (1 - i / 10));
  const replica = step.beginRound({ first, last: first + steps - 1, learningRates, maySkip: number % 2 === 1 });
  try {
    const statistics = own.map((shard) => {
      replica.beginShard();
      for (let at = first; at < first + steps; at++) {
        replica.backward(at, batchAt(at, shard), () => new Float32Array(layout.length));
        replica.measure();
        replica.update();
      }
      return replica.endShard(shard);
    });
    return { replica, statistics: sumVectors(statistics) };
  } catch (thrown) {
    replica.dispose();
    throw thrown;
  }
}

/** Trains rounds as members with these shards would. A single member keeps its sum. */
function train(opened: Opened, rounds: number, members: readonly (readonly number[])[] = [[0, 1, 2]]) {
  const { layout, step, state } = opened;
  for (let number = 0; number < rounds; number++) {
    const [sums, parts] = [new Int32Array(layout.length), new Int32Array(layout.length)];
    const measured: BigInt64Array[] = [];
    for (const [member, own] of members.entries()) {
      const { replica, statistics } = localSteps(opened, number, own);
      measured.push(statistics);
      const { pieceEnds, write } = replica.sum();
      if (members.length > 1) for (const piece of pieceEnds.keys()) write(piece, new Int32Array(0), parts);
      sums.set(sums.map((sum, i) => sum + (parts[i] as number)));
      const reduced = { sums, weight: shards.length, statistics: sumVectors(measured) };
      if (member === members.length - 1) replica.average(member === 0 ? { ...reduced, isLocal: true } : reduced);
      replica.dispose();
    }
  }
  step.syncState();
  return { state, digest: stateDigest(state) };
}

for (const path of ['host', 'device'] as const) {
  describe(`local SGD steps with the training state on the ${path}`, { skip }, () => {
    it('end with the same weights whether 1, 2 or 3 trainers share the data', async () => {
      const digests: string[] = [];
      for (const members of [[[0, 1, 2]], [[2], [1, 0]], [[0], [1], [2]]])
        digests.push(await using(path, everything, async (opened) => train(opened, 2, members).digest));
      assert.equal(new Set(digests).size, 1);
    });

    it('leave the weights and optimizer state unchanged if a round is aborted', async () => {
      const before = liveDeviceTensors();
      await using(path, everything, async (opened) => {
        const { model, state, step, batchAt, layout } = opened;
        const { digest } = train(opened, 1);
        const live = liveDeviceTensors();
        const { replica } = localSteps(opened, 1, [0]);
        replica.beginShard();
        replica.backward(4, batchAt(4, 1), () => new Float32Array(layout.length));
        replica.dispose();
        step.syncState();
        assert.deepEqual([stateDigest(state), liveDeviceTensors()], [digest, live]);
        assert.deepEqual(model.readWeights([...state.keys()]), valuesOf(state));
      });
      assert.equal(liveDeviceTensors(), before);
    });

    it('identify the tensor whose gradient contains NaN', () =>
      using(path, { shards }, async (opened) => {
        const { replica } = localSteps(opened, 0, []);
        const features = new Float32Array(microBatch * 300).fill(Number.NaN, 5, 6);
        replica.beginShard();
        replica.backward(1, opened.batchAt(1, 0, features), () => new Float32Array(opened.layout.length));
        const [first = -1] = replica.measure().nonFinite;
        replica.dispose();
        assert.match(opened.layout.entries[first]?.name ?? '', /^backbone\/block1_/);
      }));

    it('fail if a step makes a tensor infinite', () =>
      using(path, { shards }, async (opened) => {
        assert.throws(() => localSteps(opened, 0, [0], 1e300), { code: 'NonFinite' });
      }));
  });
}

describe('local SGD on the device', { skip }, () => {
  const cases: readonly Case[] = [
    ...optimizers.map((optimizer) => ({ optimizer })),
    { ...everything, isSplit: true, optimizer: { kind: 'momentum', momentum: 0.9, nesterov: false } },
  ];
  for (const options of cases) {
    it(`matches local SGD on the host after two synchronizations, with ${JSON.stringify(options)}`, async (context) => {
      const host = await using('host', { shards, ...options }, async (opened) => train(opened, 2));
      const device = await using('device', { shards, ...options }, async (opened) => train(opened, 2));
      const distances = stateDistances(device.state, host.state);
      context.diagnostic(JSON.stringify(distances));
      assert.ok(Math.max(...Object.values(distances)) < 1e-3, JSON.stringify(distances));
    });
  }
});
