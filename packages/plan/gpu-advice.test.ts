import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { gpuBatches, gpuReserveBytes } from './gpu-batches.ts';
import { gpuFeeding, loaderBytes } from './gpu-feeding.ts';
import { gpuMemoryBytes } from './gpu-memory.ts';
import { prepareJob } from './prepare-job.ts';
import type { PreparedJob } from './prepared-job.ts';
import { fingerprintBytes, stageBytes, trainerNeeds } from './trainer-needs.ts';

const folder = await temporaryFolder({ after });
before(async () => {
  await writeTinyJob(folder, { images: { perClass: 12 } });
});

const head = { name: 'head', trainable: ['head/**'], steps: 1 };
const all = { name: 'all', trainable: ['**'], steps: 1 };

function aGpuJob(trainers: Fields = {}, { shards = 8, microBatch = 16, stages = [all] as Fields[] } = {}) {
  const spec = {
    data: { shards },
    train: { microBatch, schedule: { stages } },
    trainers: { engine: 'tensorflow', gpus: 1, replicas: 1, max: undefined, ...trainers },
  };
  const cacheDirectory = path.join(folder, 'cache');
  return prepareJob({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder, cacheDirectory });
}

/** Gives the job a million samples, and multiplies the MACs of its convolutions. */
function enlarged(prepared: PreparedJob, factor: number): PreparedJob {
  const { graph, plan } = prepared;
  const layers = graph.layers.map((layer) =>
    layer.kind.includes('Conv')
      ? { ...layer, outputShape: layer.outputShape.map((n, i) => (i ? n : factor * n)) }
      : layer,
  );
  return { ...prepared, graph: { ...graph, layers }, plan: { ...plan, samples: { ...plan.samples, train: 1e6 } } };
}

function withLargeFiles(prepared: PreparedJob): PreparedJob {
  const { manifest } = prepared;
  const train = { ...manifest.sets.train, byteLengths: Float64Array.from(manifest.sets.train.byteLengths, () => 1e6) };
  return { ...prepared, manifest: { ...manifest, sets: { ...manifest.sets, train } } };
}

test('a trainer requests enough CPU cores to keep its GPU busy, capped by dataset size and node size', async () => {
  const small = await aGpuJob({}, { stages: [head] });
  for (const [prepared, requested, dedicated, cap] of [
    [small, 1, 1, 'datasetSize'],
    [await aGpuJob({ threads: 32 }), 32, 32, null],
    [withLargeFiles(enlarged(small, 1)), 2, 6, 'nodeSize'],
    [enlarged(small, 1e9), 2, 2, null],
  ] as const) {
    const { requestedCores, cappedBy } = gpuFeeding(prepared);
    assert.deepEqual([requestedCores, trainerNeeds(prepared).processors, cappedBy], [requested, dedicated, cap]);
  }
});

test('the estimated GPU time increases if a job switches to float32 or unfreezes all layers', async () => {
  const seconds = async (trainers: Fields, stage: Fields) =>
    gpuFeeding(enlarged(await aGpuJob(trainers, { stages: [stage] }), 1e9)).gpuSeconds;
  const frozen = await seconds({}, head);
  assert.ok((await seconds({ matmulPrecision: 'float32' }, head)) > 1.1 * frozen);
  assert.ok((await seconds({}, all)) > 1.9 * frozen);
});

test('only a GPU trainer reserves CPU cores and memory for the data loader', async () => {
  const [cpu, gpu] = [enlarged(await aGpuJob({ gpus: 0 }), 1), await aGpuJob()];
  const extra = (one: PreparedJob) =>
    one.stages.map(
      (stage) => trainerNeeds(one).memoryBytes - fingerprintBytes(one) - stageBytes(one, stage).memoryBytes,
    );
  assert.deepEqual([trainerNeeds(cpu).processors, extra(cpu), extra(gpu)], [1, [0], [loaderBytes(gpu)]]);
});

for (const [trainers, shards, microBatch] of [
  [{}, 1, 128],
  [{ replicas: 2 }, 2, 64],
  [{ replicas: 2, max: 4 }, 4, 32],
  [{ replicas: 2, max: 8 }, 8, 16],
] as const) {
  test(`a GPU job with the trainer settings ${JSON.stringify(trainers)} is advised ${shards} shards and a micro-batch of ${microBatch}`, async () => {
    const followed = await aGpuJob(trainers, { shards, microBatch });
    const [bytes] = followed.stages.map((stage) => gpuMemoryBytes(followed, stage));
    assert.deepEqual(gpuBatches(await aGpuJob(trainers)).advised, {
      shards,
      microBatch,
      stages: [],
      gpuMemoryBytes: bytes,
    });
  });
}

test('the suggested GPU batch settings keep the global batch size of a stage that overrides the micro-batch', async () => {
  const { advised } = gpuBatches(await aGpuJob({}, { stages: [head, { ...all, microBatch: 3 }] }));
  assert.deepEqual(advised?.stages, [{ name: 'all', microBatch: 24 }]);
});

test('the batch advice splits the batch into more shards for a GPU with less memory', async () => {
  const prepared = enlarged(await aGpuJob(), 1000);
  const on = (bytes: number) => gpuBatches(prepared, { name: 'small', memoryBytes: gpuReserveBytes + bytes });
  assert.equal(on(on(1e15).advised?.gpuMemoryBytes ?? 0).advised?.shards, 2);
  assert.deepEqual(on(0), { gpus: 1, gpu: 'small', isDivisible: true, advised: null });
  const { isDivisible, advised } = gpuBatches(await aGpuJob({ replicas: 3 }));
  assert.deepEqual([isDivisible, advised], [false, null]);
});

test('the suggested micro-batch keeps every activation tensor below 2^31 elements, even with unlimited memory', async () => {
  const prepared = await aGpuJob();
  const largest = Math.max(...prepared.graph.layers.filter(({ kind }) => kind.includes('Conv')).map(floatsOf));
  const wide = enlarged(prepared, Math.ceil(2 ** 31 / 64 / largest));
  const { advised } = gpuBatches(wide, { name: 'unlimited', memoryBytes: 1e15 });
  assert.deepEqual([advised?.shards, advised?.microBatch], [4, 32]);
});

test("the GPU memory estimate includes the padded workspace of fused attention's backward pass", async () => {
  const prepared = await aGpuJob();
  const job = { ...prepared.job, trainers: { ...prepared.job.trainers, compile: true } };
  const planned = prepared.stages[0] ?? assert.fail();
  // With so many samples, the backward pass needs more than inference.
  const stage = { ...planned, stage: { ...planned.stage, microBatch: 128 } };
  const replaced = prepared.graph.layers.findLast(({ path }) => path.startsWith('backbone/'));
  const bytesFor = (positions: number): number => {
    const attention = { kind: 'Attention', config: { heads: 1 }, outputShape: [positions, 8] };
    const layers = prepared.graph.layers.map((layer) => (layer === replaced ? { ...layer, ...attention } : layer));
    return gpuMemoryBytes({ ...prepared, job, graph: { ...prepared.graph, layers } } as PreparedJob, stage);
  };
  // Only the workspace grows in tiles of 64 positions.
  const [within, across] = [bytesFor(1024) - bytesFor(1022), bytesFor(1026) - bytesFor(1024)];
  assert.ok(Math.abs((across - within) / (128 * 2 * (1088 ** 2 - 1024 ** 2)) - 1) < 0.01, `${within} ${across}`);
});
