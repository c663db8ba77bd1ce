// The defaults of video jobs, as prepared from job files with little more than a task, a model and a dataset.

import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { candidatesOf } from '@thaw/graph/head-search/candidates.ts';
import { storedShapeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import { precisionOf } from '@thaw/graph/stored-features.ts';
import { chosenModel } from '@thaw/job/chosen-model.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { clipModelNames, writeClipModel } from '../../test/support/fixtures/clip-models.ts';
import { writeFlashClips } from '../../test/support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { copySizes } from './copy-stages.ts';
import { workspaceStoreBytes } from './feature-space.ts';
import { epochInput } from './gpu-epoch-input.ts';
import { gpuJobTime } from './gpu-job-time.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { defaultHardware } from './gpu-step-time.ts';
import { type PrepareOptions, prepareJob } from './prepare-job.ts';
import type { PreparedJob } from './prepared-job.ts';
import { runEstimates } from './run-estimates.ts';
import { withStageBoundaries } from './stage-boundaries.ts';
import { withCandidate } from './stage-tensors.ts';
import { featureLevelBytes, trainerNeeds } from './trainer-needs.ts';
import { unfreezingCost } from './unfreezing-cost.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  for (const name of clipModelNames) await writeClipModel(path.join(folder, name), name);
  for (const clips of [31, 999, 1000, 20_000]) {
    await writeFlashClips(folder, clips);
    await rename(path.join(folder, 'flashes.csv'), path.join(folder, `${clips}.csv`));
  }
});

function prepare(clips: number, set: string[] = [], options: Partial<PrepareOptions> = {}): Promise<PreparedJob> {
  const jobText = JSON.stringify({
    task: 'videoClassification',
    model: 'file:V-JEPA 2',
    data: { source: `file:${clips}.csv`, split: { official: true } },
  });
  return prepareJob({
    jobText,
    fileName: 'job.yaml',
    set,
    baseDir: folder,
    cacheDirectory: `${folder}/cache`,
    ...options,
  });
}

it('memory is planned for the largest candidate, and the estimates then follow the chosen one', async () => {
  const prepared = await prepare(1000, ['trainers.gpus=1']);
  const candidates = candidatesOf(prepared.job.model.search ?? assert.fail());
  const before = runEstimates(prepared, { launched: false });
  const chosen = candidates.map((head) => runEstimates(prepared, { launched: false }, head));
  const gpuBytes = chosen.map(({ stageGpuBytes }) => Number(stageGpuBytes?.[1]));
  const hostBytes = candidates.map((head) => trainerNeeds(withCandidate(prepared, head)).memoryBytes);
  assert.deepEqual(
    [before.stageGpuBytes?.[1], trainerNeeds(prepared).memoryBytes],
    [Math.max(...gpuBytes), Math.max(...hostBytes)],
  );
  assert.ok(Number(gpuBytes[0]) < Math.max(...gpuBytes));
  assert.deepEqual(chosen[0]?.engineTimes, before.engineTimes);
  const shallow = chosen.at(-1);
  assert.ok(Number(shallow?.engineTimes?.rowSeconds) < Number(before.engineTimes?.rowSeconds));
  assert.ok(Number(shallow?.stageSeconds?.[1]?.[0]) < Number(before.stageSeconds?.[1]?.[0]));
});

function summaryOf({ job: { model, data, stages } }: PreparedJob) {
  const { resize, width } = model.preprocessing as ClipSettings;
  return {
    resize,
    width,
    depths: model.search?.cuts.length ?? 0,
    stages: stages.map(({ name, views = data.views }) => `${name}:${views}`).join(' '),
    augment: data.augment.map(({ kind }) => kind).join(' '),
  };
}

const staged = { resize: 'squash', width: 112, depths: 2, stages: 'head:plain lora:fresh', augment: 'moment crop' };
const headOnly = { stages: 'head:1', augment: '' };

for (const [clips, set, differences] of [
  [31, [], { ...headOnly, depths: 0 }],
  [999, [], headOnly],
  [1000, [], {}],
  [20_000, [], { width: 224 }],
  [20_000, ['model.input.size=64'], { width: 64 }],
  [20_000, ['defaults=4'], { width: 224 }],
  [20_000, ['repeat={schedule: "@daily"}'], { ...headOnly, depths: 0 }],
  [999, ['train.schedule.preset=lp-lora'], {}],
  [1000, ['train.schedule.preset=linear-probe'], headOnly],
  [1000, ['train.schedule.preset=lp-ft'], { stages: 'head:1 all:1', augment: '', depths: 0 }],
  [1000, ['task=videoTagging'], {}],
  [1000, ['epochs=2'], {}],
  [1000, ['data.testViews.crops=3'], { resize: 'crop' }],
  [1000, ['data.augment=[]'], { stages: 'head:plain lora:1', augment: '' }],
  [1000, ['data.augment=[{flip: {}}]', 'data.views=2'], { stages: 'head:plain lora:2', augment: 'flip' }],
  [1000, ['model.head=[{attentivePooling: {}}]'], { depths: 0 }],
  [1000, ['model.adapters.layers=["last(1)"]'], { depths: 1 }],
] as const) {
  it(`the defaults for ${clips} training clips with ${set.join(' and ') || 'no settings'}`, async () => {
    assert.deepEqual(summaryOf(await prepare(clips, [...set])), { ...staged, ...differences });
  });
}

it('the first stage of a large job has the settings of the head-only job, and reads copies', async () => {
  const [both, probe] = [await prepare(20_000), await prepare(20_000, ['train.schedule.preset=linear-probe'])];
  assert.deepEqual(both.job.stages[0], {
    ...probe.job.stages[0],
    views: 'plain',
    skipsAdapters: true,
    readsCopies: true,
  });
  assert.deepEqual(both.stages[0]?.partition, probe.stages[0]?.partition);
  assert.deepEqual(featureLevelBytes(both), [...featureLevelBytes(probe), copySizes(both).cacheBytes]);
  assert.ok(both.graph.layers.some(({ kind }) => kind === 'AttentivePooling'));
});

it('the LoRA stage has a smaller micro-batch than the head stage', async () => {
  const { job } = await prepare(1000, ['model.input.size=24']);
  assert.deepEqual(
    job.stages.map(({ microBatch }) => microBatch),
    [12, 2],
  );
});

it('model.cut between two blocks works with model.features', async () => {
  const { graph } = await prepare(999, ['model.cut=block_0_add2', 'model.features={grid: 7}']);
  assert.deepEqual(storedShapeOf(graph), [4, 7, 7, 32]);
  assert.equal(graph.layers.filter(({ kind }) => kind === 'Attention').length, 1);
});

for (const name of clipModelNames) {
  it(`a searched depth of ${name} equals the model with that cut`, async () => {
    const set = [`model.source=file:${name}`, 'model.input.segments=2'];
    const prepared = await prepare(1000, set);
    const candidates = candidatesOf(prepared.job.model.search ?? assert.fail('no search'));
    const [whole, shallow] = candidates
      .filter(({ pooling }) => pooling === 'mean')
      .map((one) => chosenModel(prepared, one).graph);
    assert.deepEqual(whole, prepared.graph);
    assert.deepEqual(shallow, (await prepare(1000, [...set, 'model.cut=block_0_add2'])).graph);
  });
}

it('only a large job that unfreezes needs a large lead to drop blocks', async () => {
  const leadOf = async (clips: number, ...set: string[]) => (await prepare(clips, set)).job.model.search?.depthLeadMin;
  const others = [await leadOf(1000), await leadOf(20_000, 'train.schedule.preset=linear-probe')];
  assert.deepEqual([await leadOf(20_000), ...others], [0.1, undefined, undefined]);
});

it('a pinned depth and pooling give the model and the stages of a search that chooses them', async () => {
  const [cut, pooling] = ['model.cut=block_0_add2', 'model.pooling=motion'];
  const searched = chosenModel(await prepare(20_000), { cut: 'block_0_add2', pooling: 'motion' });
  const { job, graph } = await prepare(20_000, [cut, pooling]);
  assert.deepEqual([graph, job.stages, job.model.search], [searched.graph, searched.job.stages, undefined]);
  const searchWith = async (field: string) => (await prepare(999, [field])).job.model.search;
  assert.deepEqual((await searchWith(cut))?.cuts, ['block_0_add2']);
  assert.deepEqual((await searchWith(pooling))?.poolings, ['motion']);
});

for (const field of [
  'model.head=[{flatten: {}}]',
  'train.schedule.preset=full',
  'model.input={frames: 2, segments: 1}',
]) {
  it(`model.pooling is refused with ${field}`, async () => {
    await assert.rejects(prepare(31, ['model.pooling=motion', field]), {
      code: 'JobInvalid',
      message: /model\.pooling/,
    });
  });
}

for (const gpus of [0, 1]) {
  it(`the estimated time of unfreezing on ${gpus ? 'GPUs' : 'CPUs'} is proportional to the epochs`, async () => {
    const secondsOf = async (field: string) =>
      unfreezingCost(await prepare(1000, [`trainers.gpus=${gpus}`, field]))?.seconds;
    assert.equal(Number(await secondsOf('epochs=4')) / Number(await secondsOf('epochs=2')), 2);
    assert.equal(await secondsOf('train.schedule.preset=linear-probe'), undefined);
  });
}

it('lp-lora refuses trained adapters', async () => {
  const set = ['train.schedule.preset=lp-lora', 'model.adapters.source=file:adapter'];
  await assert.rejects(prepare(999, set), { code: 'JobInvalid', message: /schedule\.preset.*lp-ft/ });
});

const stagesOf = (...stages: (readonly [string, number])[]): string =>
  `train.schedule.stages=${JSON.stringify(stages.map(([last, epochs], i) => ({ name: `s${i}`, trainable: ['head/**', last], epochs })))}`;
const lastBlock = stagesOf(['head/**', 1], ['backbone/block_1_*', 1]);

for (const [set, expected] of [
  [[lastBlock], 'block_0_add2:float16'],
  [[lastBlock, 'model.features.precision=float32', 'model.input.size=32'], 'block_0_add2:float32'],
  [[stagesOf(['head/**', 1], ['backbone/block_1_*', 1], ['**', 1])], 'clip:float32'],
  [['train.schedule.preset=ulmfit'], 'clip:float32'],
  [['train.schedule.preset=lp-lora', 'data.augment=[]'], 'clip:float32'],
] as const) {
  it(`all unfrozen stages read one cache level, ${expected}, with ${set.join(' ')}`, async () => {
    const prepared = await prepare(31, [...set]);
    const read = prepared.stages
      .slice(1)
      .map(({ partition }) => `${partition.boundary}:${precisionOf(prepared.graph, partition)}`);
    assert.deepEqual([...new Set(read)], [`backbone/${expected}`]);
    assert.equal(featureLevelBytes(prepared).length, 2);
  });
}

it('corrected epochs do not move the boundary of a stored stage', async () => {
  const withEpochs = (epochs: number) => prepare(31, [stagesOf(['backbone/block_1_mlp2', epochs], ['**', 1])]);
  const [{ job, graph }, longer] = [await withEpochs(1), await withEpochs(9)];
  assert.notDeepEqual(longer.job.stages[0]?.boundary, job.stages[0]?.boundary);
  const stages = job.stages.map((stage) => ({ ...stage, length: { kind: 'epochs', epochs: 9 } as const }));
  assert.deepEqual(withStageBoundaries({ ...job, stages }, graph, true).stages, stages);
});

it('a stage that would not fit in 24 GB gets activation checkpoints, whatever its trainers', async () => {
  const checkpointsWith = async (microBatch: number, ...set: string[]) =>
    (
      await prepare(31, [
        'train.schedule.preset=full',
        'model.input.size=224',
        `train.microBatch=${microBatch}`,
        ...set,
      ])
    ).job.stages[0]?.checkpoints;
  assert.equal(await checkpointsWith(2), undefined);
  assert.ok(await checkpointsWith(4096));
  assert.deepEqual(await checkpointsWith(4096, 'trainers.replicas=8', 'trainers.min=8'), await checkpointsWith(4096));
});

it('the estimate of an epoch counts the rows that fit neither in the store nor on the disks', async () => {
  const prepared = await prepare(1000, [lastBlock, 'data.shards=8', 'trainers.gpus=1', 'trainers.cache.disk=60Gi']);
  const bytes = 4 * workspaceStoreBytes;
  const uncached = { frozenSeconds: 1000, decodeSeconds: 16_000, fileBytes: 0 };
  const features = {
    bytes,
    epochBytes: bytes,
    precedingBytes: 0,
    isReused: false,
    frozenSeconds: 0,
    viewSeconds: 0,
    uncached,
  };
  const inputOf = (job: PreparedJob) => {
    const { missShare, fetchedBytes, seconds } = epochInput(job, features, {
      ...defaultHardware,
      gpus: 2,
      placement: 'nodes',
    });
    return [100 * missShare, (100 * fetchedBytes) / bytes, seconds.decoding, seconds.recomputation].map(Math.round);
  };
  assert.deepEqual(inputOf(prepared), [55, 25, 550, 275]);
  assert.deepEqual(inputOf({ ...prepared, sharedFolder: 's3://features' }), [0, 80, 0, 0]);
});

for (const [set, expected] of [
  [['train.schedule.preset=lp-lora'], [true, true]],
  [['train.schedule.preset=full'], [true]],
  [[lastBlock], [false, false]],
] as const) {
  it(`the stages that read compact copies are ${expected} with ${set.join(' ')}`, async () => {
    const { job } = await prepare(31, [...set]);
    assert.deepEqual(
      job.stages.map(({ readsCopies = false }) => readsCopies),
      expected,
    );
  });
}

it('the estimate of a job with copies decodes each video in the pass, and only copies in an epoch', async () => {
  const prepared = {
    ...(await prepare(1000, ['trainers.gpus=1'])),
    decodeSeconds: 8,
    copySeconds: { making: 16, reading: 0.8 },
  };
  const { train, validation, test } = prepared.plan.samples;
  const work = sampleWork(prepared, defaultHardware);
  const { passSeconds, stages, endSeconds } = gpuJobTime(prepared, {
    ...defaultHardware,
    gpus: 1,
    placement: 'nodes',
    work,
  });
  assert.equal(passSeconds.decoding.toFixed(1), (((16 + 0.8) / 8) * (train + validation) + test).toFixed(1));
  assert.equal(Math.round(10 * Number(stages[1]?.input.seconds.decoding)), train + validation);
  assert.ok(stages[1]?.input.missShare === 0 && endSeconds >= test);
});
