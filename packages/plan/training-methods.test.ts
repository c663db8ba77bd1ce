import assert from 'node:assert/strict';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { macProfile, relativeSpeedOf } from './device-profile.ts';
import { prepareJob } from './prepare-job.ts';
import { recommendedMethod, trainingMethods } from './training-methods.ts';

test('the plan compares three fine-tuning methods: last blocks, adapters and all layers', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 20 } });
  const waysOf = async (spec: Fields, pace?: number) => {
    const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(os.tmpdir(), 'none') };
    return trainingMethods(await prepareJob({ jobText: aTinyJob({ spec }), ...options }), pace);
  };
  const ways = await waysOf({ trainers: { replicas: 2 } });
  assert.deepEqual(
    ways.map(({ name }) => name),
    ['the last 2 blocks', 'adapters', 'all layers'],
  );
  const [blocks, , all] = ways;
  assert.ok((blocks?.trainableParameters ?? 0) < (all?.trainableParameters ?? 0));
  assert.ok((blocks?.brokerBytesPerStep ?? 0) < (all?.brokerBytesPerStep ?? 0));
  assert.ok((blocks?.epochSeconds ?? 0) < (all?.epochSeconds ?? 0));
  // Between two trainers four gradients' worth of floats go through the broker.
  assert.equal(all?.brokerBytesPerStep, 2 * 4 * (all?.trainableParameters ?? 0));
  const [slower] = await waysOf({ trainers: { replicas: 1 } }, 0.5);
  const [usual] = await waysOf({ trainers: { replicas: 1 } });
  assert.equal(slower?.brokerBytesPerStep, 0);
  assert.equal(slower?.epochSeconds, 2 * (usual?.epochSeconds ?? 0));
  for (const trainers of [{ gpus: 1 }, { engine: 'wasm', threads: 1 }]) {
    assert.equal(recommendedMethod(await waysOf({ trainers })), null, 'their pace is not known');
    assert.notEqual(recommendedMethod(await waysOf({ trainers }, 3)), null, 'their pace was measured');
  }
  const schedule = { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] };
  assert.deepEqual(await waysOf({ train: { schedule } }), []);
});

test('the estimated compute time per epoch is four times shorter with four trainers than with one', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 20 } });
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(os.tmpdir(), 'none') };
  /** Seconds that a machine of twice the pace saves, which are half of what is computed: the exchange takes as long. */
  const saved = async (replicas: number): Promise<number> => {
    const prepared = await prepareJob({ jobText: aTinyJob({ spec: { trainers: { replicas } } }), ...options });
    const [[usual], [faster]] = [trainingMethods(prepared, 1), trainingMethods(prepared, 2)];
    return (usual?.epochSeconds ?? 0) - (faster?.epochSeconds ?? 0);
  };
  const ratio = (await saved(1)) / (await saved(4));
  assert.ok(Math.abs(ratio - 4) < 1e-6, String(ratio));
});

test("the estimate of a machine's speed is not dominated by the fixed overhead of a training step", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 20 } });
  const schedule = { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] };
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(os.tmpdir(), 'none') };
  const prepared = await prepareJob({ jobText: aTinyJob({ spec: { train: { schedule } } }), ...options });
  const [stage] = prepared.stages;
  assert.ok(stage);
  const { frozenSeconds, shardSeconds } = macProfile(prepared)(stage);
  const pace = (slower: number, more = 0) =>
    relativeSpeedOf(prepared, {
      stages: [{ frozenSeconds: slower * frozenSeconds, shardSeconds: slower * shardSeconds + more }],
    });
  assert.equal(pace(4), 0.25);
  assert.ok((pace(1, frozenSeconds) ?? 0) > 0.5);
  assert.equal(relativeSpeedOf(prepared, { stages: [] }), undefined);
});

test('the plan recommends a method that is nearly as fast as the fastest if that method needs less memory', () => {
  const way = (name: string, epochSeconds: number, memoryBytes: number) => {
    return { name, epochSeconds, memoryBytes, trainableParameters: 1, brokerBytesPerStep: 1 };
  };
  const ways = [way('a', 10, 5), way('b', 10.5, 4), way('c', 20, 1)];
  assert.equal(recommendedMethod(ways)?.name, 'b');
});

test('of the methods within 10% of the fastest, the one with the least memory is recommended', () => {
  const way = (epochSeconds: number, memoryBytes: number) => {
    return { name: '', trainableParameters: 0, brokerBytesPerStep: 0, epochSeconds, memoryBytes };
  };
  assert.deepEqual(recommendedMethod([way(100, 9), way(109, 5), way(105, 7), way(111, 1)]), way(109, 5));
  assert.deepEqual(recommendedMethod([way(100, 5), way(105, 5)]), way(100, 5));
});

test('the plan suggests adapter training only for a model that supports adapters', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 10 } });
  const stages = [{ name: 'a', trainable: ['head/**', 'adapters'], epochs: 1 }];
  const jobText = aTinyJob({ spec: { model: { adapters: { rank: 2 } }, train: { schedule: { stages } } } });
  const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: folder });
  const trained = prepared.stages[0]?.trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  assert.equal(trainingMethods(prepared).find(({ name }) => name === 'adapters')?.trainableParameters, trained);
  const narrow = layerChain([24, 24, 3], ['conv', 'Conv2D', { filters: 2, kernel_size: [1, 1] }]);
  assert.deepEqual(
    trainingMethods({ ...prepared, graph: narrow }).map(({ name }) => name),
    ['the last block', 'all layers'],
  );
});
