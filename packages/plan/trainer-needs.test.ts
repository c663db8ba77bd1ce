import assert from 'node:assert/strict';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { downloadScratchBytes } from '@thaw/common/data/download-budget.ts';
import { packBytes } from '@thaw/common/features/pack.ts';
import { largeTensor } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { chatChanges, textChanges, writeTinyChat, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { largestLive, outputsOf } from './activation-sizes.ts';
import { prepareJob } from './prepare-job.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { cachedSamples, fingerprintBytes, stageBytes, trainerNeeds, trainerSlotsIn } from './trainer-needs.ts';

test('a machine fits as many trainers as its CPU cores and memory allow, and at least one', () => {
  const needs = { memoryBytes: 3e9 };
  assert.equal(trainerSlotsIn(16e9, needs, 4), 4);
  assert.equal(trainerSlotsIn(8e9, needs, 4), 2);
  assert.equal(trainerSlotsIn(2e9, needs, 4), 1);
});

test('the memory estimate assumes a single in-memory copy of a large frozen weight matrix', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(os.tmpdir(), 'none') };
  const prepared = await prepareJob({ jobText: aTinyJob({ spec: textChanges }), ...options });
  const [stage] = prepared.stages;
  assert.ok(stage);
  const bytes = (shape: readonly number[]): number => stageBytes(withKernel(prepared, stage, shape), stage).memoryBytes;
  const copies = (shape: readonly number[]): number => (bytes(shape) - bytes([0])) / (4 * elementsOf(shape));
  assert.equal(copies([2000, 1000]), 1);
  assert.equal(copies([10, 1000]), 15, 'a small one is a constant');
  // One of 16 bits takes half as much, and the largest of them is converted for its use.
  const large = withKernel(prepared, stage, [2000, 1000]);
  const { name = '' } =
    large.graph.layers.flatMap((layer) => layer.weights).find(({ shape }) => shape[0] === 2000) ?? {};
  const weights = new Map([[name, largeTensor([2000, 1000], { type: 'BF16' }, () => new Float32Array())]]);
  assert.equal(stageBytes({ ...large, weights }, stage).memoryBytes - bytes([0]), (2 + 4) * 2000 * 1000);
});

test("a trainer's memory estimate includes the EMA weights and one gradient per shard that it may host", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder);
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  const prepared = await prepareJob({ jobText: aTinyJob(), ...options });
  const [first] = prepared.stages;
  assert.ok(first);
  const bytes = (replicas: number, min: number, emaDecay: number | null = null): number => {
    const job = { ...prepared.job, trainers: { ...prepared.job.trainers, replicas, min } };
    return stageBytes({ ...prepared, job }, { ...first, stage: { ...first.stage, emaDecay } }).memoryBytes;
  };
  const gradientBytes = 4 * first.trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const least = bytes(8, 8);
  // Of eight shards; a vector of gradients for each.
  const more = [bytes(1, 1), bytes(4, 1), bytes(4, 3), bytes(4, 4), bytes(8, 8, 0.99)];
  assert.deepEqual(
    more.map((one) => (one - least) / gradientBytes),
    [7, 7, 2, 1, 1],
  );
});

test('the memory estimate for attention grows quadratically with the sequence length', () => {
  const network = (places: number, config: object): Graph => {
    const shape = { weights: [], inputs: [], outputShape: [places, 8] };
    const attention = { path: 'a', kind: 'Attention', config: { heads: 2, ...config }, ...shape };
    return { version: graphVersion, layers: [attention], input: 'a', output: 'a' };
  };
  assert.equal(largestLive(network(100, {}), ['a']), 2 * 2 * 100 ** 2);
  const clip = network(8192, { grid: [32, 16, 16] });
  assert.equal(largestLive(clip, ['a']), 2 * 2 ** 25);
  assert.equal(outputsOf(clip, ['a']), 8192 * 8 + 2 * 2 * 8192 ** 2);
});

test("a chat model's memory estimate includes vocabulary logits only at positions with a loss", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  await writeTinyChat(folder);
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  const prepared = await prepareJob({ jobText: aTinyJob({ spec: chatChanges }), ...options });
  const [stage] = prepared.stages;
  assert.ok(stage && prepared.lossPositionsMax);
  const bytes = (lossPositionsMax: number): number => stageBytes({ ...prepared, lossPositionsMax }, stage).memoryBytes;
  const { outputs } = modelOutput(prepared.graph);
  // Logits and probabilities of a block that is evaluated, as floats.
  assert.equal(bytes(1000) - bytes(900), 100 * outputs * 2 * 4 * blockSizeOf(prepared.graph));
});

/** The job with another size of the first kernel that the stage leaves frozen. */
function withKernel(prepared: PreparedJob, { partition }: PreparedStage, shape: readonly number[]): PreparedJob {
  const { graph } = prepared;
  const frozen = graph.layers.find(({ path, kind }) => kind === 'Dense' && partition.prefix.includes(path));
  assert.ok(frozen);
  const [kernel, ...others] = frozen.weights;
  assert.ok(kernel);
  const changed = { ...frozen, weights: [{ ...kernel, shape }, ...others] };
  return {
    ...prepared,
    graph: { ...graph, layers: graph.layers.map((layer) => (layer === frozen ? changed : layer)) },
  };
}

test('the memory estimate of a 3D convolution includes temporary copies of the input', () => {
  const held = (frames: number): number => {
    const config = { filters: 1, kernel_size: [frames, 1, 1], padding: 'same' };
    return outputsOf(layerChain([4, 2, 2, 3], ['conv', 'Conv3D', config]), ['backbone/conv']);
  };
  assert.deepEqual([held(1), held(3)], [16, 16 + (3 + 2) * 48]);
});

test("a trainer's memory and disk estimates respect the job's cache limits", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 10 } });
  const options = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  const prepared = await prepareJob({ jobText: aTinyJob(), ...options });
  const needs = (cache: object) =>
    trainerNeeds({ ...prepared, job: { ...prepared.job, trainers: { ...prepared.job.trainers, cache } } });
  const [none, little, all] = [
    needs({ memoryBytes: 0, diskBytes: 0 }),
    needs({ memoryBytes: 9, diskBytes: 7 }),
    needs({}),
  ];
  assert.deepEqual(
    [little.featureBytes, little.memoryBytes - none.memoryBytes, little.scratchBytes - none.scratchBytes],
    [9, 9, 7],
  );
  // Memory holds the features of the training and validation sets. The disk also has those of the test set, in packs.
  const { train, validation } = prepared.plan.samples;
  const levels = prepared.stages.map(({ partition }) => 4 * partition.boundaryFloats * (train + validation));
  const files = Object.values(prepared.manifest.sets).flatMap(({ byteLengths }) => [...byteLengths]);
  assert.equal(all.featureBytes, Math.max(...levels));
  const [ofHead = 0, ofBlock = 0] = prepared.stages.map((stage) => stageBytes(prepared, stage).memoryBytes);
  assert.deepEqual([all.memoryBytes - fingerprintBytes(prepared), ofBlock > ofHead], [ofBlock, true]);
  // The disk has room for four copies of the weights, as floats.
  assert.equal(
    none.scratchBytes,
    500e6 + downloadScratchBytes(prepared.manifest) + 4 * 4 * parametersOf(prepared.graph.layers),
  );
  assert.equal(
    all.scratchBytes - none.scratchBytes,
    [
      ...prepared.stages.map(({ partition }) => 30 * packBytes({ rowBytes: 4 * partition.boundaryFloats }, 1)),
      ...files,
    ].reduce((sum, bytes) => sum + bytes),
  );
  const withFile = (bytes: number): number => {
    const sets = { ...prepared.manifest.sets, test: { ...prepared.manifest.sets.test, byteLengths: [bytes] } };
    return trainerNeeds({ ...prepared, manifest: { ...prepared.manifest, sets } }).cacheBytes;
  };
  assert.equal(withFile(0), withFile(2 ** 20), 'a file of unknown size counts as a mebibyte');
});

test('the feature cache size estimate includes every augmented copy of a training sample', () => {
  const rows = (train: object, windows?: object) =>
    cachedSamples({ job: { train }, plan: { samples: { train: 100, validation: 10 }, windows } } as never, 3);
  assert.deepEqual([rows({}), rows({ mixup: { at: 'pixels' } })], [310, 10]);
  assert.equal(rows({}, { train: 40, validation: 8, ofSample: 4 }), (3 * 40 + 8) / 4);
});

test('the peak memory estimate counts only the activations that are needed at the same time', () => {
  const dense = (name: string, units: number) => [name, 'Dense', { units }] as const;
  const graph = layerChain([1], dense('a', 20), dense('b', 3), dense('c', 10));
  assert.equal(largestLive(graph, ['backbone/a', 'backbone/b', 'backbone/c']), 20 + 3);
});

test("a trainer's memory includes the fingerprints of all samples", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder);
  const prepared = await prepareJob({
    jobText: aTinyJob(),
    fileName: 'job.yaml',
    baseDir: folder,
    cacheDirectory: folder,
  });
  const { nearDuplicates: _, ...data } = prepared.job.data;
  const without = trainerNeeds({ ...prepared, job: { ...prepared.job, data } });
  const perSample = (trainerNeeds(prepared).memoryBytes - without.memoryBytes) / prepared.plan.samples.train;
  assert.ok(perSample > 2 * 176 && perSample < 1000, `${perSample} bytes`);
});
