// Only samples and one reduced gradient cross the bus. Each allowance covers labels, losses and per-tensor factors, and
// is smaller than the tensors that must stay on the device.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { smallFloatsMax } from '@thaw/common/tensors/large-tensor.ts';
import { readSafetensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import type { Fields } from '../support/fixtures/tiny-job.ts';
import { tinyModelSize } from '../support/fixtures/tiny-model.ts';
import type { Call } from './null-gpu.ts';
import { type Cost, steadyBlocks, steadySteps, steadyTokens } from './steady-state.ts';
import { aGpuJob, trainOnGpu } from './train-workload.ts';
import { taskWorkload, transformerWorkloads, type Workload } from './workloads.ts';

const allowanceBytes = 3072;
const [shards, microBatch, steps] = [4, 2, 5];
const imageBytes = tinyModelSize ** 2 * 3;
/** On the device, the gradient of the tiny CNN and its head is padded to 22 rows of 256 elements. */
const gradientBytes = 22 * 256 * 4;

const images = (perClass: number): Workload['data'] => ({
  fields: { source: 'file:images', shards },
  write: (folder) => writeImages(path.join(folder, 'images'), { perClass }),
});
const cnn: Workload = { ...taskWorkload('imageClassification'), data: images(20) };
const allLayers = { trainable: ['**'], steps, batchNorm: 'train' };

it('a single trainer copies only pixels to the GPU in each step, and no weights or gradients', async (context) => {
  const [calls = []] = await train(context, cnn, allLayers);
  assertMoves(steadySteps(calls, { shards, steps }), { up: shards * microBatch * imageBytes, down: 0 });
});

it('a trainer that waits for its copies does not spin', async (context) => {
  const slowGpu = { NULL_GPU_TIMING: '1', NULL_GPU_MEMORY_GBPS: '1' };
  const job = await aGpuJob(context, { ...cnn, stages: [{ name: 'only', ...allLayers }] }, slowGpu);
  const { counters } = await trainOnGpu(job);
  assert.ok(counters.sync && counters['busy ns']);
  assert.equal(counters['spinning ns'], undefined);
});

it('in each step of a two-trainer job, gradients make one round trip between each GPU and the host', async (context) => {
  const trainers = await train(context, cnn, allLayers, 2);
  assert.equal(trainers.length, 2);
  for (const calls of trainers) {
    const up = 2 * microBatch * imageBytes + gradientBytes;
    assertMoves(steadySteps(calls, { shards: 2, steps }), { up, down: gradientBytes });
  }
});

it('the features of a frozen transformer stay on the GPU for the second epoch', async (context) => {
  const { vit } = transformerWorkloads;
  const [size, hiddenSize] = [32, 32];
  const workload = { ...vit, model: { ...vit.model, write: writeWideVit }, data: images(100) };
  const [calls = []] = await train(context, workload, { trainable: ['head/**'], epochs: 2, microBatch: 8 });
  assertMoves(steadyBlocks(calls), { up: blockSize * size ** 2 * 3, down: blockSize * hiddenSize * 4 });
  assertMoves(steadySteps(calls, { shards, steps }), { up: 0, down: 0 });
});

it('a language model keeps its dropout masks, weights and KV cache on the device', async (context) => {
  const [tokens, vocabularySize, kvCacheBytes, rows] = [16, 257, 2048, 4];
  const gpt = taskWorkload('languageModeling');
  const model = { ...gpt.model, fields: { ...gpt.model.fields, dropout: { source: {} } } };
  const [calls = []] = await train(context, { ...gpt, model }, { trainable: ['**'], steps, microBatch: rows });
  assertMoves(steadyTokens(calls, vocabularySize), { up: 0, down: 4 * vocabularySize }, kvCacheBytes);
  assertMoves(steadySteps(calls, { shards: 2, steps }), { up: 2 * rows * tokens * 4, down: 0 }, 2 * allowanceBytes);
});

/** A ViT whose MLP weights are too large to become graph constants, like those of real transformers. */
async function writeWideVit(folder: string): Promise<void> {
  await transformerWorkloads.vit.model.write(folder);
  const [configFile, weightsFile] = [
    path.join(folder, 'model/config.json'),
    path.join(folder, 'model/model.safetensors'),
  ];
  const config = JSON.parse(await readFile(configFile, 'utf8'));
  const width = Math.ceil((smallFloatsMax + 1) / config.hidden_size);
  const tensors = [...readSafetensors(await readFile(weightsFile), 'ViT').tensors].map(([name, tensor]) => {
    const shape = tensor.shape.map((size) => (size === config.intermediate_size ? width : size));
    return [name, { shape, data: new Float32Array(elementsOf(shape)).fill(0.5) }] as const;
  });
  await writeFile(configFile, JSON.stringify({ ...config, intermediate_size: width }));
  await writeFile(weightsFile, writeSafetensors(new Map(tensors)));
}

/** Returns the calls of each trainer. */
async function train(context: TestContext, workload: Workload, stage: Fields, trainers = 1): Promise<Call[][]> {
  const settings = { NULL_GPU_COUNT: String(trainers), NULL_GPU_WORD: '1' };
  const job = await aGpuJob(context, { ...workload, stages: [{ name: 'only', microBatch, ...stage }] }, settings);
  await trainOnGpu(
    job,
    '--trainers',
    String(trainers),
    '--set',
    `trainers.replicas=${trainers}`,
    '--set',
    `trainers.min=${trainers}`,
  );
  return job.calls();
}

function assertMoves(
  costs: readonly Cost[],
  { up, down }: { up: number; down: number },
  allowance = allowanceBytes,
): void {
  for (const { uploadBytes, downloadBytes } of costs) {
    assert.ok(uploadBytes >= up && uploadBytes <= up + allowance, `uploaded ${uploadBytes} bytes for ${up}`);
    assert.ok(
      downloadBytes >= down && downloadBytes <= down + allowance,
      `downloaded ${downloadBytes} bytes for ${down}`,
    );
  }
}
