// The LoRA recipe of video jobs, on a model with 18 blocks.

import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { hasPretrainedPrefix, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { chosenModel } from '@thaw/job/chosen-model.ts';
import { videoRules } from '@thaw/job/rules/video-recipe.ts';
import { type ResolvedStage, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { writeClipModelOfWidth, writeDeepClipModel } from '../../test/support/fixtures/clip-models.ts';
import { writeFlashClips } from '../../test/support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { gpuJobTime, stageTimes } from './gpu-job-time.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { gpuScaling } from './gpu-scaling.ts';
import { severalGpuSettings } from './gpu-settings.ts';
import { defaultHardware, type Placement } from './gpu-step-time.ts';
import { withMergedShards } from './head-batches.ts';
import { prepareJob } from './prepare-job.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { preprocessingPods } from './preprocessing-pods.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  await writeDeepClipModel(path.join(folder, 'model'), 18);
  for (const clips of [1000, 20_000]) {
    await writeFlashClips(folder, clips);
    await rename(path.join(folder, 'flashes.csv'), path.join(folder, `${clips}.csv`));
  }
});

function prepare(clips: number, ...set: string[]): Promise<PreparedJob> {
  const jobText = JSON.stringify({
    task: 'videoClassification',
    model: 'file:model',
    data: { source: `file:${clips}.csv`, split: { official: true } },
  });
  return prepareJob({ jobText, fileName: 'job.yaml', set, baseDir: folder, cacheDirectory: `${folder}/cache` });
}

/** The first and the last adapted layer, and their number. */
function adapted({ adapters = [] }: Graph) {
  return [adapters[0]?.layer, adapters.at(-1)?.layer, adapters.length].join(' ').replaceAll('backbone/', '');
}

it('the adapters are in all blocks of the depth that the search chooses', async () => {
  const prepared = await prepare(1000);
  const at = (cut: string) => chosenModel(prepared, { cut, pooling: 'mean' }).graph;
  assert.deepEqual([prepared.graph, at('block_14_add2'), at('block_11_add2'), at('block_5_add2')].map(adapted), [
    'patches block_17_mlp2 109',
    'patches block_14_mlp2 91',
    'patches block_11_mlp2 73',
    'patches block_5_mlp2 37',
  ]);
  assert.deepEqual(at('block_14_add2'), (await prepare(1000, 'model.cut=block_14_add2')).graph);
});

it('only the layers that the job file names are adapted', async () => {
  const { graph } = await prepare(1000, 'model.adapters.layers=["block_*_value"]');
  assert.equal(adapted(graph), 'block_0_value block_17_value 18');
});

for (const field of ['train.seed=2', 'train.mixup={}', 'data.augment=[]']) {
  it(`the stage starts from the frames of compact copies, with ${field}`, async () => {
    const { graph, stages } = await prepare(1000, field);
    assert.deepEqual([stages[1]?.partition.boundary, stages[1]?.stage.readsCopies], [[graph.input], true]);
  });
}

it('a large job takes synchronous steps on more shards, and its head keeps its batch', async () => {
  const batchesOf = async (clips: number, ...set: string[]) => {
    const { data, stages } = (await prepare(clips, 'model.input.size=224', ...set)).job;
    const [head, lora] = stages as [ResolvedStage, ResolvedStage];
    const headBatch = stageShards(data, head) * head.microBatch;
    return [data.shards, headBatch, lora.microBatch, lora.accumulatesGradients ?? lora.localSteps, lora.learningRate];
  };
  assert.deepEqual(await batchesOf(20_000), [64, 64, 2, true, 1e-3]);
  assert.deepEqual(await batchesOf(20_000, 'train.localSteps=1'), [16, 64, 2, undefined, 1e-3]);
  assert.deepEqual(await batchesOf(20_000, 'train.microBatch=4'), [16, 64, 4, true, 1e-3]);
  assert.deepEqual(await batchesOf(20_000, 'data.shards=128'), [128, 256, 2, true, 1e-3]);
  assert.equal((await prepare(1000, 'data.shards=16')).job.stages[1]?.accumulatesGradients, true);
  assert.deepEqual(await batchesOf(1000), [8, 16, 2, undefined, 1e-3]);
});

it('a small job on several GPUs neither gets local steps nor is advised to take them', async () => {
  await writeClipModelOfWidth(path.join(folder, 'wide-for-gpus'), 512);
  const set = ['model.source=file:wide-for-gpus', 'model.input.size=224', 'trainers.gpus=1', 'epochs=100'];
  const prepared = await prepare(1000, ...set);
  const { estimates } = gpuScaling(prepared, defaultHardware);
  const advised = estimates.flatMap(({ advised }) => advised.stages.map(({ localSteps }) => localSteps));
  assert.deepEqual(new Set(advised), new Set([1]));
  assert.equal(severalGpuSettings(prepared, defaultHardware, 4)?.batch?.localSteps ?? 1, 1);
});

it('only the LoRA stage of a wide model on CPUs prepares its frozen matrices', async () => {
  await writeClipModelOfWidth(path.join(folder, 'wide-for-cpus'), 512);
  const matmulsOf = async (...set: string[]) =>
    (await prepare(1000, 'model.source=file:wide-for-cpus', ...set)).job.stages.map((stage) => stage.frozenMatmuls);
  assert.deepEqual(await matmulsOf(), [undefined, 'bfloat16']);
  assert.deepEqual(await matmulsOf('trainers.matmulPrecision=float32'), [undefined, 'float32']);
  for (const other of ['trainers.gpus=1', 'model.source=file:model'])
    assert.deepEqual(await matmulsOf(other), [undefined, undefined]);
});

it('a compiled stage has activation checkpoints only for the modes that need them', async () => {
  const stageWith = async (microBatch: number, compile: boolean) => {
    const set = [
      'model.input.size=224',
      `train.microBatch=${microBatch}`,
      'trainers.gpus=1',
      `trainers.compile=${compile}`,
    ];
    const { checkpoints, fitsFused } = (await prepare(1000, ...set)).job.stages[1] as ResolvedStage;
    return [checkpoints !== undefined, fitsFused];
  };
  assert.deepEqual(await stageWith(24, true), [true, true]);
  assert.deepEqual(await stageWith(96, true), [true, undefined]);
  assert.deepEqual(await stageWith(24, false), [true, undefined]);
  assert.deepEqual(await stageWith(2, true), [false, undefined]);
});

it("the job file's epochs and learning rate leave the head stage as it is", async () => {
  const [usual, own] = [
    await prepare(1000),
    await prepare(1000, 'epochs=3', 'train.optimizer.adam.learningRate=0.005'),
  ];
  assert.deepEqual(own.job.stages, [
    usual.job.stages[0],
    { ...usual.job.stages[1], length: { kind: 'epochs', epochs: 3 }, learningRate: 0.005 },
  ]);
});

it('the recipe of a small and a large dataset', async () => {
  const recipeOf = async (clips: number) => {
    const { data, train, stages } = (await prepare(clips)).job;
    const [{ area }, { learningRate, length, clipNorm, advanceOn }] = [Object(data.augment[1]), Object(stages[1])];
    return [area[0], learningRate, length.epochs, advanceOn?.patience, clipNorm, train.onNonFinite];
  };
  assert.deepEqual(await recipeOf(1000), [0.85, 1e-3, 10, undefined, 1, 'skipRare']);
  assert.deepEqual(await recipeOf(20_000), [0.85, 1e-3, 5, undefined, 1, 'skipRare']);
});

it('the checks of the loss end rounds, and precede the end of the first epoch', async () => {
  for (const prepared of [await prepare(1000), await prepare(20_000)]) {
    const { rateCheck, localSteps = 1, stepsPerEpoch = 0 } = prepared.plan.stages[1] ?? {};
    const { initialSteps = 0, everySteps = 0, withinSteps = 0 } = rateCheck ?? {};
    assert.deepEqual([initialSteps % localSteps, everySteps % localSteps], [0, 0]);
    assert.ok(initialSteps < everySteps && 10 * everySteps <= withinSteps && withinSteps < stepsPerEpoch);
  }
});

it("a head stage on a part of the clips has that part's steps, validation and estimates", async () => {
  const part = ['train.schedule.preset=lp-lora', 'train.schedule.headSamples=2000', 'trainers.engine=tensorflow'];
  const [{ job, plan }, { plan: whole }] = [await prepare(20_000, ...part), await prepare(20_000)];
  const [head, lora, fallback] = plan.stages;
  assert.deepEqual([head?.sampleLimit?.train, head?.sampleLimit?.validation, plan.samples.train], [2000, 8, 20_000]);
  const batch = Number(job.stages[0]?.shards) * Number(job.stages[0]?.microBatch);
  assert.deepEqual(
    [head?.stepsPerEpoch, fallback?.stepsPerEpoch],
    [2000, 20_000].map((clips) => Math.ceil(clips / batch)),
  );
  assert.equal(lora?.steps, whole.stages[1]?.steps);
  assert.deepEqual(
    plan.stages.map(({ metric }) => metric),
    ['loss', 'accuracy', 'loss'],
  );
  const [partSeconds = 0, , allSeconds = 0] = plan.usualTimes?.stages.map(({ passSeconds }) => passSeconds) ?? [];
  assert.equal(Math.round((allSeconds / partSeconds) * 2008), plan.samples.train + plan.samples.validation);
});

it('the head stages of a large job take their batch in as few shards as fit', async () => {
  const batchesOf = ({ job }: PreparedJob) => job.stages.map(({ shards, microBatch }) => [shards, microBatch]);
  const merged = await prepare(20_000, 'train.schedule.preset=lp-lora', 'train.schedule.headSamples=2000');
  assert.deepEqual(batchesOf(merged), [
    [1, 64],
    [undefined, 2],
    [1, 64],
  ]);
  assert.deepEqual(batchesOf(await prepare(20_000, 'train.microBatch=4'))[0], [16, 4]);
  assert.ok(hasPretrainedPrefix(widestCuts(merged.graph, merged.job.stages), 2), 'a pass can serve the fallback');
  const probe = await prepare(20_000, 'train.schedule.preset=linear-probe');
  assert.deepEqual(batchesOf(probe), [[1, 64]]);
  const planned = probe.stages[0] as PreparedStage;
  const shardsWith = (boundaryFloats: number) =>
    withMergedShards(probe, {
      ...planned,
      stage: { ...planned.stage, shards: 16, microBatch: 16 },
      partition: { ...planned.partition, boundaryFloats },
    }).shards;
  // 20,000 rows of 2 MB exceed one disk, and 256 rows of 128 MB exceed the memory of any number of shards.
  assert.deepEqual([2 ** 16, 1e6, 2 ** 25].map(shardsWith), [1, 2, 16]);
  assert.deepEqual(withMergedShards(probe, planned), planned.stage);
});

it('the LoRA stage waits only for the copies that arrive neither before nor during its first epoch', async () => {
  const prepared = await prepare(20_000, 'trainers.gpus=1');
  const stageOn = (linkBitsPerSecond: number) => {
    const hardware = { ...defaultHardware, topology: { ...defaultHardware.topology, linkBitsPerSecond } };
    return stageTimes(prepared, 1, { ...hardware, gpus: 8, placement: 'nodes', work: sampleWork(prepared, hardware) })(
      8,
    );
  };
  const [fast, slow] = [stageOn(1e9), stageOn(1e5)];
  assert.deepEqual([fast.input.fillSeconds > 0, fast.featureSeconds], [true, 0]);
  assert.ok(slow.featureSeconds > 0 && slow.featureSeconds < slow.input.fillSeconds);
});

it('no rule changes a value that another rule of the recipe has set', async () => {
  const names = new Set(Object.values(videoRules).map(({ name }) => name));
  const { trace = [] } = await prepare(20_000);
  const paths = trace.flatMap(({ rule, changed }) =>
    changed.filter((one) => names.has(rule.name) || one.startsWith('stages.1.')),
  );
  assert.ok(paths.length > 20);
  assert.deepEqual(paths, [...new Set(paths)]);
});

it('preprocessing pods take the decoding off the GPUs of a large job on a cluster', async () => {
  const large = await prepare(20_000, 'trainers.gpus=1');
  const samples = { train: 230_000, validation: 10_000, test: 10_000 };
  const prepared = { ...large, plan: { ...large.plan, samples }, copySeconds: { making: 1.5, reading: 0.1 } };
  const timeOf = (job: PreparedJob, placement: Placement) =>
    gpuJobTime(job, { ...defaultHardware, gpus: 1, placement, work: sampleWork(job, defaultHardware) });
  const [withPods, without] = [
    timeOf(prepared, 'nodes'),
    timeOf({ ...prepared, preprocessing: { replicas: 0 } }, 'nodes'),
  ];
  assert.deepEqual([withPods.preprocessing?.pods, Math.round(Number(withPods.preprocessing?.coreHours))], [40, 100]);
  assert.equal((without.gpuHours - withPods.gpuHours).toFixed(1), (100 / 8).toFixed(1));
  assert.deepEqual([without.preprocessing, timeOf(prepared, 'machine').preprocessing], [null, null]);
});

it('only a large GPU job has preprocessing pods by default, and a job that cannot use them is warned', async () => {
  const asked = 'preprocessing.replicas=2';
  const jobs = [
    await prepare(1000, 'trainers.gpus=1'),
    await prepare(20_000),
    await prepare(1000, asked),
    await prepare(1000, asked, 'train.schedule.preset=linear-probe'),
  ];
  const isWarned = ({ plan }: PreparedJob) =>
    plan.warnings?.some((one) => one.startsWith('spec.preprocessing')) ?? false;
  assert.deepEqual(
    jobs.map((job) => preprocessingPods(job)),
    [0, 0, 2, 0],
  );
  assert.deepEqual(jobs.map(isWarned), [false, false, false, true]);
});
