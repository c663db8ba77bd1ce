// The contract of an Accumulator, on the host path and on the device path. Both run on the CPU here.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { liveDeviceTensors } from '@thaw/engine/device/device.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import type { Accumulator } from '@thaw/training/accumulation/accumulator.ts';
import type { StepResult } from '@thaw/training/collective/collective.ts';
import { scaleOf } from '@thaw/training/collective/core/scale.ts';
import { decodeState, stateDigest, valuesOf } from '@thaw/training/state/train-state.ts';
import { type Case, microBatch, type Opened, optimizers, stateDistances, using } from '../support/opened-step.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const everything = { emaDecay: 0.9, l2sp: 0.1, clipNorm: 0.05, isSplit: true } as const;

async function compute(
  { batchAt }: Opened,
  accumulator: Accumulator,
  number: number,
  own: readonly number[],
  features?: Float32Array,
) {
  const step = accumulator.begin();
  for (const shard of own) step.add(await accumulator.upload(batchAt(number, shard, features)));
  return { step, ...(await step.collect()) };
}

/** Trains steps as members with these shards would. A single member keeps its sum. */
async function train(opened: Opened, steps: number, members: readonly (readonly number[])[] = [[0, 1, 2]]) {
  const { layout, state } = opened;
  const accumulator = opened.step.beginAccumulation();
  for (let number = 1; number <= steps; number++) {
    const [sums, parts] = [new Int32Array(layout.length), new Int32Array(layout.length)];
    for (const own of members) {
      const { step, summed } = await compute(opened, accumulator, number, own);
      const { exponents } = scaleOf([summed.maxima], { tensors: layout.entries.length, shards: 3 });
      if (members.length > 1) for (const piece of summed.pieceEnds.keys()) summed.write(piece, exponents, parts);
      sums.set(sums.map((sum, i) => sum + (parts[i] as number)));
      const reduced = { step: number, sums, exponents, weight: 7, isLocal: members.length === 1 } as StepResult;
      if (own === members.at(-1)) step.apply(reduced, 0.01);
      await step.close();
    }
  }
  const snapshot = opened.step.snapshot();
  const stored = stateDigest(decodeState(await snapshot.encode(), 'a snapshot'));
  snapshot.dispose();
  opened.step.syncState();
  assert.equal(stateDigest(state), stored);
  return { state, digest: stored };
}

for (const path of ['host', 'device'] as const) {
  describe(`accumulated steps with the training state on the ${path}`, { skip }, () => {
    it('end with the same weights whether 1, 2 or 3 trainers share the data', async () => {
      const digests: string[] = [];
      for (const members of [[[0, 1, 2]], [[2], [1, 0]], [[0], [1], [2]]])
        digests.push(await using(path, everything, async (opened) => (await train(opened, 4, members)).digest));
      assert.equal(new Set(digests).size, 1);
    });

    it('leave the state unchanged and free their memory if a step is dropped', async () => {
      const before = liveDeviceTensors();
      await using(path, everything, async (opened) => {
        const { model, state } = opened;
        const { digest } = await train(opened, 2);
        const [live, accumulator] = [liveDeviceTensors(), opened.step.beginAccumulation()];
        const step = accumulator.begin();
        step.add(await accumulator.upload(opened.batchAt(3, 0)));
        (await accumulator.upload(opened.batchAt(3, 2))).dispose();
        await step.close();
        opened.step.syncState();
        assert.deepEqual([stateDigest(state), liveDeviceTensors()], [digest, live]);
        assert.deepEqual(model.readWeights([...state.keys()]), valuesOf(state));
      });
      assert.equal(liveDeviceTensors(), before);
    });

    it('announce the tensor whose gradient contains NaN', () =>
      using(path, everything, async (opened) => {
        const { entries } = opened.layout;
        const features = new Float32Array(microBatch * 300).fill(Number.NaN, 5, 6);
        const { step, summed } = await compute(opened, opened.step.beginAccumulation(), 1, [0], features);
        await step.close();
        const [first = -1] = scaleOf([summed.maxima], { tensors: entries.length, shards: 3 }).nonFinite;
        assert.match(entries[first]?.name ?? '', /^backbone\/block1_/);
      }));
  });
}

describe('accumulated steps on the device', { skip }, () => {
  const cases: readonly Case[] = [{}, everything].map((one) => ({
    ...one,
    optimizer: optimizers[1] as Optimizer,
  }));
  for (const options of cases) {
    it(`match those on the host, with ${JSON.stringify(options)}`, async () => {
      const host = await using('host', options, (opened) => train(opened, 4));
      const device = await using('device', options, (opened) => train(opened, 4));
      const distances = stateDistances(device.state, host.state);
      assert.ok(Math.max(...Object.values(distances)) < 1e-3, JSON.stringify(distances));
    });
  }
});
