// The contract of TrainingStep, on the host path and on the device path. Both run on the CPU here, so their states can
// be compared bit by bit.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unpackMetrics } from '@thaw/common/evaluation/step-metrics.ts';
import { imageInput } from '@thaw/common/modalities/images/to-input.ts';
import { stageStatistics, statisticsNames } from '@thaw/common/model/stages/batch-statistics.ts';
import { selectTrainable } from '@thaw/common/model/stages/select.ts';
import { plainCrossEntropy } from '@thaw/common/objectives/classification/losses.ts';
import type { Optimizer } from '@thaw/common/schedule/resolved-stage.ts';
import { singleMemberCollective, singleMemberGeneration } from '@thaw/trainer/collective/single-member.ts';
import { liveDeviceTensors } from '@thaw/trainer/engine/device/device.ts';
import {
  randomPixels,
  randomWeights,
  smallClasses,
  smallGraph,
  smallPreprocessing,
} from '@thaw/trainer/testing/small-model.ts';
import { deviceStep } from '@thaw/trainer/train/device/device-step.ts';
import { invalidStatistics } from '@thaw/trainer/train/state/batch-statistics.ts';
import {
  enterStage,
  holdStatistics,
  stateDigest,
  type TrainState,
  valuesOf,
} from '@thaw/trainer/train/state/train-state.ts';
import type { UpdateRule } from '@thaw/trainer/train/state/update-rule.ts';
import { hostStep } from '@thaw/trainer/train/step/host-step.ts';
import type { TrainingStep } from '@thaw/trainer/train/step/training-step.ts';
import { skipWithoutTensorflow, tensorflowOn } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const graph = smallGraph();
const source = randomWeights(graph);
const microBatch = 4;
const adam = { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-7 } as const;
const bgr = { ...smallPreprocessing, channelOrder: 'bgr', mean: [0.4, 0.5, 0.6], std: [0.7, 0.8, 0.9] } as const;

interface Case extends Partial<UpdateRule> {
  readonly bits?: 16 | 32;
  readonly batchNorm?: 'train' | 'frozen';
  /** The sample weights of each shard. */
  readonly shards?: readonly (readonly number[])[];
}

async function open(
  path: 'host' | 'device',
  {
    bits = 32,
    batchNorm = 'frozen',
    shards = [
      [1, 2, 1, 1],
      [0, 0, 0, 0],
      [1, 1, 1, 0],
    ],
    ...changes
  }: Case,
) {
  const model = (await tensorflowOn(path)).loadModel(graph, source, imageInput(bgr));
  const { tensors } = selectTrainable(graph, ['**']);
  const running = stageStatistics(graph, { select: ['**'], batchNorm }).moved;
  const trainable = tensors.map(({ name }) => name);
  const program = model.stageProgram({
    trainable,
    seed: 1,
    blockSize: microBatch,
    microBatch,
    task: 'imageClassification',
    loss: plainCrossEntropy,
    statistics: running,
  });
  const { layout } = program;
  const rule: UpdateRule = {
    optimizer: adam,
    rateFactors: layout.entries.map((_, index) => 0.95 ** index),
    roles: layout.entries.map(({ name }) => (name.endsWith('kernel') ? 'kernel' : 'bias')),
    l2: 0,
    l2sp: 0,
    pretrained: new Map([...source].filter(([name]) => name.startsWith('backbone/'))),
    clipNorm: null,
    emaDecay: null,
    stage: { index: 0, name: 'all' },
    ...changes,
  };
  const state: TrainState = new Map();
  enterStage(state, tensors, { optimizer: rule.optimizer, reset: false, source });
  holdStatistics(state, statisticsNames(running), source);
  const options = { model, program, state, rule, statistics: { layout: running, samplesMax: 12, contributionsMax: 3 } };
  const { device } = model;
  assert.equal(device !== null, path === 'device');
  // The second chunk starts inside the two rows of block3_conv/kernel.
  const step: TrainingStep = device
    ? deviceStep({ ...options, device, bits, microBatch, chunkRows: 11 })
    : hostStep(options);
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(shards.length, 'alone');
  await collective.open({
    generation,
    stage: 0,
    self: 0,
    layout,
    tensorSet: 'ab'.repeat(32),
    shards: shards.length,
    bits,
  });
  let steps = 0;
  const exchange = async (features?: Float32Array) => {
    steps += 1;
    const computed = shards.map((weights, shard) => {
      const sampleIds = weights.map((_, row) => `${steps % 7} ${shard} ${row}`);
      const samples = Buffer.concat(sampleIds.map(randomPixels));
      const labels = weights.map((_, row) => (row + shard) % smallClasses);
      const batch = {
        features: features ?? { samples },
        labels,
        weights: Float32Array.from(weights),
        sampleIds,
        epoch: steps,
      };
      return step.backward({ shard, batch, count: weights.filter(Boolean).length }, () => collective.gradientAt(shard));
    });
    const local = step.collect(steps, computed);
    const result = await collective.exchange({ step: steps, acknowledgedPlan: 0, ...local });
    return { ...result, ...unpackMetrics(result.statistics), local, computed };
  };
  const train = async (count: number) => {
    const metrics: number[] = [];
    for (let i = 0; i < count; i++) {
      const result = await exchange();
      const { gradientNorm, penalty } = step.apply(result, 0.01);
      metrics.push(result.loss, result.figures.correct as number, gradientNorm, penalty);
    }
    step.syncState();
    const weights = [...state.values()].flatMap(({ value }) => [...value]);
    return { digest: stateDigest(state), metrics, weights };
  };
  const close = (): Promise<void> => {
    step.release();
    program.dispose();
    model.dispose();
    return collective.close();
  };
  return { model, state, step, layout, running, exchange, train, close };
}

async function using<T>(
  path: 'host' | 'device',
  options: Case,
  work: (opened: Awaited<ReturnType<typeof open>>) => Promise<T>,
): Promise<T> {
  const opened = await open(path, options);
  return work(opened).finally(opened.close);
}

/** The largest difference, relative for values above 1. */
const distance = (a: readonly number[], b: readonly number[]): number =>
  Math.max(...a.map((x, i) => Math.abs(x - (b[i] as number)) / Math.max(1, Math.abs(x))));

for (const path of ['host', 'device'] as const) {
  describe(`the ${path} step`, { skip }, () => {
    const everything = { batchNorm: 'train', emaDecay: 0.9, l2sp: 0.1, clipNorm: 0.5 } as const;

    it('gives the model the values of the state, and continues from the state after release()', async () => {
      const { digest } = await using(path, everything, ({ train }) => train(4));
      await using(path, everything, async ({ train, step, model, state }) => {
        await train(2);
        assert.deepEqual(model.readWeights([...state.keys()]), valuesOf(state));
        step.release();
        assert.equal((await train(2)).digest, digest);
      });
    });

    it('holds no more device tensors after more steps, and none when it is closed', async () => {
      const before = liveDeviceTensors();
      await using(path, everything, async ({ train }) => {
        await train(2);
        const held = liveDeviceTensors();
        await train(3);
        assert.equal(liveDeviceTensors(), held);
      });
      assert.equal(liveDeviceTensors(), before);
    });

    it('reports NaN in a gradient and in batch statistics', () =>
      using(path, { batchNorm: 'train' }, async ({ exchange, layout, running }) => {
        const { nonFinite, statistics } = await exchange(new Float32Array(microBatch * 300).fill(Number.NaN, 5, 6));
        assert.ok(nonFinite.some((entry) => layout.entries[entry]?.name === 'backbone/block1_conv/kernel'));
        assert.equal(invalidStatistics(running, statistics)[0], 'backbone/block1_bn');
      }));

    it('names the first tensor that an update makes infinite', () =>
      using(path, {}, async ({ exchange, step }) => {
        const result = await exchange();
        assert.throws(() => step.apply(result, 1e300), {
          code: 'NonFinite',
          data: { stage: 0, step: 1, tensor: 'backbone/block1_bn/beta' },
        });
      }));

    it('contributes zeros if no sample is readable', () =>
      using(path, { batchNorm: 'train', shards: [[0, 0, 0, 0]] }, async ({ exchange, running }) => {
        const { weight, statistics } = await exchange();
        assert.deepEqual([weight, statistics], [0, new BigInt64Array(running.length)]);
      }));
  });
}

describe('the device step beside the host step', { skip }, () => {
  const after60Steps = async (options: Case) => ({
    host: await using('host', options, ({ train }) => train(60)),
    device: await using('device', options, ({ train }) => train(60)),
  });
  const optimizers: readonly Optimizer[] = [
    { kind: 'sgd' },
    { kind: 'momentum', momentum: 0.9, nesterov: false },
    { kind: 'momentum', momentum: 0.9, nesterov: true },
    adam,
    { ...adam, kind: 'adamw', weightDecay: 0.1 },
    { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0 },
    { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0.5 },
  ];
  const identical: readonly Case[] = [
    ...optimizers.map((optimizer) => ({ optimizer })),
    { l2: 0.01 },
    { l2: 0.01, l2sp: 0.1, emaDecay: 0.9 },
    { bits: 16 },
    // An unreadable sample in every micro-batch selects the unfused batch normalization.
    {
      batchNorm: 'train',
      shards: [
        [1, 0, 1, 1],
        [0, 1, 1, 0],
      ],
    },
  ];
  for (const options of identical) {
    it(`has the same digest after 60 steps with ${JSON.stringify(options)}`, async () => {
      const { host, device } = await after60Steps(options);
      assert.equal(device.digest, host.digest);
      assert.ok(distance(device.metrics, host.metrics) < 1e-12);
    });
  }

  // These sum in another order. They use SGD, because Adam amplifies rounding noise in gradients near zero.
  for (const options of [{ clipNorm: 0.05 }, { batchNorm: 'train' }] as const) {
    it(`is within 1e-6 after 60 steps with ${JSON.stringify(options)}`, async (context) => {
      const { host, device } = await after60Steps({ optimizer: { kind: 'sgd' }, ...options });
      context.diagnostic(`largest difference: ${distance(device.weights, host.weights)}`);
      assert.ok(distance(device.weights, host.weights) <= 1e-6);
    });
  }

  it('sends and applies the same integers, and sends none of a discarded step', async () => {
    const { sums, digest } = await using('host', {}, async ({ exchange, step, state }) => {
      const result = await exchange();
      step.apply(result, 0.01);
      return { sums: result.sums.slice(), digest: stateDigest(state) };
    });
    await using('device', {}, async ({ exchange, step, state }) => {
      const { isLocal: _isLocal, local, computed, ...result } = await exchange();
      const written = new Int32Array(sums.length);
      assert.equal(local.summed?.write(result.exponents, written), true);
      assert.deepEqual(written, sums);
      computed[0]?.dispose?.();
      assert.equal(local.summed?.write(result.exponents, written), false);
      step.apply({ ...result, sums }, 0.01);
      step.syncState();
      assert.equal(stateDigest(state), digest);
    });
  });
});
