import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { sumOf } from '@thaw/common/data/sum.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { defaultTopology } from '@thaw/schedule/step-time.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { slowdownsOf } from './device-profile.ts';
import { gpuBatches, gpuReserveBytes } from './gpu-batches.ts';
import { gpuMemoryBytes } from './gpu-memory.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { gpuEstimate, gpuScaling, worthwhile } from './gpu-scaling.ts';
import { severalGpuSettings } from './gpu-settings.ts';
import type { Hardware, Placement } from './gpu-step-time.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { exchangeSize } from './stage-exchange.ts';
import { aLargeGpuJob, type JobSize } from './testing/large-gpu-job.ts';
import { stageBytes } from './trainer-needs.ts';

const folder = await temporaryFolder({ after });
before(async () => {
  await writeTinyJob(folder, { images: { perClass: 12 } });
});

const hardware: Hardware = {
  topology: { ...defaultTopology, linkBitsPerSecond: 25e9 },
  machine: { cores: 8, gpus: 1 },
};

async function estimate(
  size: JobSize,
  gpus: number,
  placement: Placement = 'machine',
  changes: Partial<Hardware> = {},
) {
  const prepared = await aLargeGpuJob(folder, size);
  const group = { ...hardware, ...changes, gpus, placement };
  const { configured, advised } = gpuEstimate(prepared, { ...group, work: sampleWork(prepared, group) });
  const [own, best] = [configured.stages[0], advised.stages[0]];
  assert.ok(own && best);
  return { configured, advised, own, best };
}

test('a second GPU node is estimated to speed up training with local steps, but not with a sync at every step', async () => {
  const [one, two] = [await estimate({}, 1), await estimate({}, 2, 'nodes')];
  assert.ok(two.own.stepSeconds > one.best.stepSeconds);
  assert.deepEqual([two.own.fastest.trainers, two.best.fastest.trainers], [1, 2]);
  assert.ok(one.best.stepSeconds / two.best.stepSeconds > 1.6);
  assertNear([two.best.exchangeSeconds * two.best.localSteps], [two.own.exchangeSeconds], 1e-9);
  const followed = await estimate({ shards: 2, train: { localSteps: two.best.localSteps } }, 2, 'nodes');
  assert.equal(followed.configured.seconds, two.advised.seconds);
});

test('with more GPUs than shards, the extra GPUs speed up only feature extraction', async () => {
  const one = await estimate({ train: { localSteps: 8 } }, 1);
  assert.equal(one.advised.shards, gpuBatches(await aLargeGpuJob(folder)).advised?.shards);
  assert.deepEqual([one.own.localSteps, one.best.localSteps], [8, 1]);
  assert.ok(one.advised.seconds < one.configured.seconds);
  const size = { shards: 2, parameters: [1e4] };
  const [two, eight] = [await estimate(size, 2, 'nodes'), await estimate(size, 8, 'nodes')];
  assert.deepEqual([eight.own.fastest.trainers, eight.own.stepSeconds], [2, two.own.stepSeconds]);
  assert.ok(eight.own.featureSeconds < two.own.featureSeconds);
  assert.deepEqual([eight.advised.shards, eight.advised.microBatch], [8, 16]);
});

test('local steps are advised per stage, and only for stages with large gradients', async () => {
  const { advised } = await estimate({ parameters: [1e6, 25e6] }, 2, 'nodes');
  assert.deepEqual(
    advised.stages.map(({ localSteps }) => localSteps > 1),
    [false, true],
  );
});

test('local steps are not advised for a stage whose time is dominated by feature extraction', async () => {
  const head = { trainable: ['head/**'], parameters: [1e6], width: 50_000 };
  const [one, short] = [await estimate({ ...head, epochs: 1 }, 1), await estimate({ ...head, epochs: 1 }, 4)];
  assert.deepEqual([short.best.localSteps, short.best.limitedBy], [1, null]);
  assertNear([4 * short.best.featureSeconds], [one.best.featureSeconds], 1e-6);
  assert.ok((await estimate({ ...head, epochs: 2000 }, 4)).best.localSteps > 1);
});

test('adding a GPU to a machine does not shorten the estimated time of CPU-bound feature extraction', async () => {
  const seconds = async (gpus: number) =>
    (await estimate({}, gpus, 'machine', { machine: { cores: 2, gpus: 2 } })).best.featureSeconds;
  assertNear([await seconds(2), 2 * (await seconds(4))], [await seconds(1), await seconds(1)], 1e-6);
});

test('a single GPU is advised if the dataset is too small to benefit from more', async () => {
  const small = await aLargeGpuJob(folder, { stepsPerEpoch: 8, epochs: 2, parameters: [100e6] });
  const { advisedGpus, estimates } = gpuScaling(small, hardware);
  assert.deepEqual(
    [advisedGpus, estimates[1]?.advised.stages[0]?.limitedBy],
    [{ machine: 1, nodes: 1 }, 'stageLength'],
  );
  assert.equal(severalGpuSettings(small, hardware, 8), null);
  assert.deepEqual(gpuScaling(await aLargeGpuJob(folder), hardware).advisedGpus, { machine: 8, nodes: 32 });
});

test('neither more GPUs nor the advised settings ever increase the estimated time', async () => {
  for (const size of [{}, { parameters: [1e4, 400e6] }, { stepsPerEpoch: 2 }, { trainable: ['head/**'] }]) {
    const slow = { topology: defaultTopology, machine: { cores: 2, gpus: 4 } };
    const { estimates } = gpuScaling(await aLargeGpuJob(folder, size), slow);
    for (const [i, { gpus, configured, advised }] of estimates.entries()) {
      const fewer = gpus === 1 ? { configured, advised } : (estimates[i - 1] ?? assert.fail());
      assert.ok(configured.seconds <= fewer.configured.seconds);
      assert.ok(advised.seconds <= Math.min(configured.seconds, fewer.advised.seconds));
    }
  }
});

test('adding nodes shortens the estimated data transfer time only if the data is in a bucket', async () => {
  const local = await aLargeGpuJob(folder, { trainable: ['head/**'] });
  const inBucket = { ...local, remote: {}, sharedBucket: {} } as PreparedJob;
  const transfers = (prepared: PreparedJob, placement: Placement) => {
    const work = { ...sampleWork(prepared, hardware), fileBytes: 750e9, storedBytes: 75e9, decodeSeconds: 1e6 };
    const group = { ...hardware, topology: defaultTopology, work, gpus: 8, placement };
    const { download, storing } = gpuEstimate(prepared, group).configured.passSeconds;
    return [download, storing];
  };
  assert.deepEqual(transfers(inBucket, 'nodes'), [750, 75]);
  assert.deepEqual(transfers(inBucket, 'machine'), [6000, 600]);
  assert.deepEqual(transfers(local, 'nodes'), [6000, 600]);
  assert.deepEqual(transfers(local, 'machine'), [0, 0]);
});

test('the time estimate counts one download for a file that several samples share', async () => {
  const prepared = await aLargeGpuJob(folder);
  const { manifest, plan } = prepared;
  const { train, validation, test: tested } = plan.samples;
  const sets = { train: manifest.sets.test, validation: manifest.sets.test, test: manifest.sets.test };
  const work = sampleWork({ ...prepared, manifest: { ...manifest, sets }, decodeSeconds: 2 }, hardware);
  assert.deepEqual(
    [work.decodeSeconds, work.fileBytes],
    [2 * (train + validation + tested), sumOf([...sets.test.byteLengths])],
  );
});

test('batch settings that were already scaled for a large dataset are advised for any number of GPUs', async () => {
  const scaled = await aLargeGpuJob(folder, { shards: 32, train: { localSteps: 4 } });
  const prepared = { ...scaled, hasScaledBatch: true, hasPreset: true } as const;
  for (const { advised, configured } of gpuScaling(prepared, hardware).estimates)
    assert.deepEqual([advised.shards, advised.seconds], [32, configured.seconds]);
  assert.equal(gpuBatches(prepared).advised?.shards, 32);
  assert.equal(severalGpuSettings(prepared, hardware, 4)?.batch, null);
});

test('more GPUs are recommended only if they save at least 10% of the time and at least 30 seconds', () => {
  const chosen = (...times: number[]) => worthwhile(times.map((seconds) => ({ seconds }))).seconds;
  assert.deepEqual([chosen(60, 40, 31), chosen(1000, 910, 600, 550), chosen(1000, 1100)], [60, 600, 1000]);
});

test('local steps are not advised if they would need more memory than the GPU has', async () => {
  const size = { parameters: [1e9], shards: 2, width: 1 };
  const plain = await aLargeGpuJob(folder, size);
  const memoryBytes = gpuReserveBytes + 1.34 * gpuMemoryBytes(plain, plain.stages[0] as PreparedStage);
  // The backward pass is slow enough for a second GPU to help.
  const slowdowns = [{ frozen: 1, backward: 300 }];
  const { best } = await estimate(size, 2, 'machine', { gpu: { name: 'small', memoryBytes }, slowdowns });
  assert.deepEqual([best.localSteps, best.limitedBy], [1, 'memory']);
});

test('the GPU scaling estimate uses measured step times if they are available', async () => {
  const slowdowns = slowdownsOf(await aLargeGpuJob(folder), [{ frozenSeconds: 0, shardSeconds: 10 }]);
  assertNear([(await estimate({}, 1, 'machine', { slowdowns })).own.stepSeconds / 80], [1], 0.001);
});

test('suggested multi-GPU settings split the global batch evenly among the GPUs', async () => {
  const prepared = await aLargeGpuJob(folder);
  const layouts = [2, 3, 4].map((gpus) => severalGpuSettings(prepared, hardware, gpus) ?? assert.fail());
  assert.deepEqual(
    layouts.map(({ replicas, batch }) => [replicas, batch?.shards, batch?.microBatch]),
    [
      [2, 2, 64],
      [3, 3, 43],
      [4, 4, 32],
    ],
  );
  assert.ok(
    layouts.every(({ batch, seconds, singleSeconds }) => batch && batch.localSteps > 1 && seconds < singleSeconds),
  );
});

test('with local steps, the traffic estimate assumes four bytes per parameter regardless of gradient precision', async () => {
  const bytes = async (localSteps: number) => {
    const { job, stages } = await aLargeGpuJob(folder, { train: { gradientPrecision: 'int16', localSteps } });
    return exchangeSize(job, stages[0] as PreparedStage).wireBytes;
  };
  assert.deepEqual([await bytes(1), await bytes(2)], [50e6, 100e6]);
});

test('with local steps, the estimated memory does not grow with the number of shards', async () => {
  const memory = async (shards: number, localSteps: number, parameters: number, microBatch = 2) => {
    const size = { shards, width: 1, parameters: [parameters], train: { localSteps, microBatch } };
    const prepared = await aLargeGpuJob(folder, size);
    const stage = prepared.stages[0] as PreparedStage;
    return { host: stageBytes(prepared, stage).memoryBytes, gpu: gpuMemoryBytes(prepared, stage) };
  };
  const [two, sixteen] = [await memory(2, 8, 1e8), await memory(16, 8, 1e8)];
  assert.equal(two.gpu, sixteen.gpu);
  assert.equal(sixteen.host, (await memory(2, 8, 1e8, 16)).host, 'host memory is equal for the same global batch');
  const [few, many] = [await memory(2, 1, 1e8), await memory(16, 1, 1e8)];
  assert.ok(many.host > few.host && many.gpu > few.gpu);
  // Per vector: Adam's two slots, the working copy of three, the gradient and the int32 sum. The update copies
  // the values, and also the slots if they are small. Very large values are copied again when their chunks are joined.
  const vectors = async (parameters: number) =>
    ((await memory(2, 8, parameters + 1e6)).gpu - (await memory(2, 8, parameters)).gpu) / 4e6;
  assert.deepEqual([await vectors(1e7), await vectors(1e8), await vectors(1e9)], [7 + 3, 7 + 1, 7 + 2]);
});

test("a GPU trainer's host memory does not grow with large activations", async () => {
  const bytes = async (width: number) => {
    const prepared = await aLargeGpuJob(folder, { width });
    return stageBytes(prepared, prepared.stages[0] as PreparedStage).memoryBytes;
  };
  assert.equal(await bytes(1e6), await bytes(1e7));
});
