// The contract of TrainingStep, on the host path and on the device path. Both run on the CPU here, so their results can
// be compared.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { liveDeviceTensors } from '@thaw/engine/device/device.ts';
import { cutPointsOf } from '@thaw/graph/stages/blocks.ts';
import { invalidStatistics } from '@thaw/training/state/batch-statistics.ts';
import { encodeState, stateDigest, valuesOf } from '@thaw/training/state/train-state.ts';
import { averagesOf } from '@thaw/training/state/weight-averages.ts';
import { smallGraph } from '@thaw/training/testing/small-model.ts';
import { type Case, microBatch, optimizers, stateDistances, using } from '../support/opened-step.ts';
import { relativeDistance } from '../support/tensor-distance.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();

for (const path of ['host', 'device'] as const) {
  describe(`a training step with its state on the ${path}`, { skip }, () => {
    const everything = { batchNorm: 'train', emaDecay: 0.9, l2sp: 0.1, clipNorm: 0.5 } as const;

    it('gives the same weights whether or not its working memory is freed between steps', async () => {
      const { digest } = await using(path, everything, ({ train }) => train(4));
      await using(path, everything, async ({ train, step, model, state }) => {
        await train(2);
        assert.deepEqual(model.readWeights([...state.keys()]), valuesOf(state));
        step.release();
        assert.equal((await train(2)).digest, digest);
      });
    });

    it('does not leak device tensors across steps, and frees all of them when closed', async () => {
      const before = liveDeviceTensors();
      await using(path, everything, async ({ train }) => {
        await train(2);
        const held = liveDeviceTensors();
        await train(3);
        assert.equal(liveDeviceTensors(), held);
      });
      assert.equal(liveDeviceTensors(), before);
    });

    it('does not alter an earlier checkpoint that is still being serialized', () =>
      using(path, { ...everything, isSplit: true }, async ({ train, exchange, step, state }) => {
        await train(1);
        step.apply(await exchange(), 0.01);
        const [snapshot, dropped] = [step.snapshot(), step.snapshot()];
        step.syncState();
        const expected = encodeState(state);
        const encoding = snapshot.encode();
        await train(2);
        dropped.dispose();
        assert.deepEqual(await encoding, expected);
        assert.notDeepEqual(encodeState(state), expected);
      }));

    it('computes a checksum that changes with the weights, optimizer state, EMA or batch norm statistics', () =>
      using(path, { ...everything, isSplit: true }, async ({ train, step, state }) => {
        await train(2);
        const trained = step.digest();
        step.release();
        assert.equal(step.digest(), trained);
        const { value, slots, average } = state.get('backbone/block3_conv/kernel') ?? assert.fail();
        const { value: mean } = state.get('backbone/block1_bn/moving_mean') ?? assert.fail();
        const digests = [value, ...slots.values(), average?.values ?? assert.fail(), mean].map((vector) => {
          step.release();
          vector.set(vector.slice(-2).reverse(), vector.length - 2);
          return step.digest();
        });
        assert.equal(new Set([trained, ...digests]).size, 6);
      }));

    it('can switch the model from the trained weights to their EMA', () =>
      using(path, everything, async ({ train, step, model, state }) => {
        await train(2);
        step.useAverages();
        const averages = averagesOf(state);
        assert.deepEqual(model.readWeights([...averages.keys()]), averages);
      }));

    it('identifies the layers whose gradients or batch norm statistics contain NaN', () =>
      using(path, { batchNorm: 'train' }, async ({ exchange, layout, running }) => {
        const { nonFinite, statistics } = await exchange(new Float32Array(microBatch * 300).fill(Number.NaN, 5, 6));
        assert.ok(nonFinite.some((entry) => layout.entries[entry]?.name === 'backbone/block1_conv/kernel'));
        assert.equal(invalidStatistics(running, statistics)[0], 'backbone/block1_bn');
      }));

    it('fails with the name of the first tensor that overflows to infinity', () =>
      using(path, {}, async ({ exchange, step }) => {
        const result = await exchange();
        assert.throws(() => step.apply(result, 1e300), {
          code: 'NonFinite',
          data: { stage: 0, step: 1, tensor: 'backbone/block1_bn/beta' },
        });
      }));

    it('contributes nothing to the sample count or batch norm statistics if no sample is readable', () =>
      using(path, { batchNorm: 'train', shards: [[0, 0, 0, 0]] }, async ({ exchange, running }) => {
        const { weight, statistics } = await exchange();
        assert.deepEqual([weight, statistics], [0, new BigInt64Array(running.length)]);
      }));
  });
}

describe('a training step on the device', { skip }, () => {
  const cases: readonly Case[] = [
    ...optimizers.map((optimizer) => ({ optimizer })),
    { l2: 0.01, l2sp: 0.1, emaDecay: 0.9, clipNorm: 0.05, isSplit: true },
    { optimizer: { kind: 'sgd' }, batchNorm: 'train' },
    // An unreadable sample in every micro-batch selects the unfused batch normalization.
    { optimizer: { kind: 'sgd' }, batchNorm: 'train', shards: [[1, 0, 1, 1], [0, 1, 1, 0]] }, // biome-ignore format: a table
  ];
  for (const options of cases) {
    it(`matches the host within float32 rounding after 20 steps with ${JSON.stringify(options)}`, async (context) => {
      const host = await using('host', options, ({ train }) => train(20));
      const device = await using('device', options, ({ train }) => train(20));
      const distances = stateDistances(device.state, host.state);
      context.diagnostic(JSON.stringify(distances));
      assert.ok(Math.max(...Object.values(distances)) < 1e-4, JSON.stringify(distances));
      assert.ok(relativeDistance(device.metrics, host.metrics) < 1e-5);
    });
  }

  for (const bits of [32, 16] as const) {
    it(`sums gradients in ${bits}-bit precision exactly as a step on the host does`, async () => {
      const options = { bits, isSplit: bits === 16 };
      const sums = await using('host', options, async ({ exchange }) => (await exchange()).sums.slice());
      const alone = await using('device', options, ({ train }) => train(1));
      await using('device', options, async ({ exchange, step, state }) => {
        const { isLocal: _isLocal, local, computed: _computed, ...result } = await exchange();
        const { pieceEnds, write, read } = local.summed ?? assert.fail();
        const written = new Int32Array(sums.length);
        for (const piece of [...pieceEnds.keys()].reverse())
          assert.equal(write(piece, result.exponents, written), true);
        assert.deepEqual(written, sums);
        read?.(1, written);
        step.apply({ ...result, sums: written.fill(0, pieceEnds[0], pieceEnds[1]) }, 0.01);
        step.syncState();
        assert.equal(stateDigest(state), alone.digest);
      });
    });
  }

  for (const when of ['the device has no room', 'an allocation fails']) {
    it(`keeps a pending checkpoint in host memory instead of device memory if ${when}`, (context) =>
      using('device', {}, async ({ exchange, step, state, model }) => {
        const { caches } = model.device ?? assert.fail();
        step.apply(await exchange(), 0.01);
        const before = liveDeviceTensors();
        if (when === 'the device has no room') context.mock.method(caches, 'room', () => 0);
        const snapshot = step.snapshot();
        assert.equal(caches.evict(), when === 'an allocation fails');
        assert.equal(liveDeviceTensors(), before);
        step.syncState();
        assert.deepEqual(await snapshot.encode(), encodeState(state));
      }));
  }

  it('declines to copy gradients to the host after they have been freed', () =>
    using('device', {}, async ({ exchange, layout }) => {
      const { local, computed, exponents } = await exchange();
      computed[0]?.dispose?.();
      assert.equal(local.summed?.write(0, exponents, new Int32Array(layout.length)), false);
    }));
});

it('activation checkpoints change the trained weights only by rounding', { skip }, async () => {
  const trained = (options: Case) =>
    using('device', { optimizer: { kind: 'sgd' }, ...options }, async ({ train, state }) => {
      await train(2);
      return valuesOf(state);
    });
  const checkpoints = cutPointsOf(smallGraph()).filter((path) => path.endsWith('_bn'));
  assert.ok(checkpoints.length >= 2);
  const [plain, recomputed] = [await trained({}), await trained({ checkpoints })];
  for (const [name, { data }] of plain) {
    const distance = relativeDistance(recomputed.get(name)?.data ?? assert.fail(name), data);
    assert.ok(distance < 1e-6, `${name}: ${distance}`);
  }
});
