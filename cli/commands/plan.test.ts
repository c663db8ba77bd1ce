import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import type { GpuScaling } from '@thaw/plan/gpu-scaling.ts';
import type { PlanSummary, StageSummary } from '@thaw/plan/plan-summary.ts';
import { trainersToCompare } from '@thaw/schedule/scale-estimate.ts';
import { linkSpeed } from '@thaw/terminal/command/options.ts';
import { parse, stringify } from 'yaml';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../test/support/fixtures/tiny-images.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import type { ScaleSummary } from '../planning/scale-text.ts';
import type { StageStepTimes } from '../planning/step-times.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { planCommand, printedPlan } from './plan.ts';

const golden = goldenFile(import.meta.url);

const folder = await temporaryFolder({ after });
before(async () => {
  await writeTinyJob(folder, { images: { perClass: 12 } });
  await writeImages(path.join(folder, 'old'), { perClass: 2, classes: ['0', '1', '2', '3', '4'] });
});

async function plan(spec: object, ...flags: string[]): Promise<string> {
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec: { ...spec } }));
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await planCommand(world).parseAsync(['job.yaml', ...flags], { from: 'user' });
  return world.stdoutText();
}

const all = ['head/**', 'backbone/**'];
const stages = [
  { name: 'still', trainable: ['head/**'], epochs: 1 },
  { name: 'measured', trainable: ['head/**'], epochs: 1, batchNorm: 'adapt' },
  { name: 'moving', trainable: all, epochs: 1, batchNorm: 'train' },
];

it('thaw plan reports the batch normalization mode of each stage', async () => {
  const text = await plan({ train: { schedule: { stages } } });
  golden('batch normalization', text.match(/^ {3}batchNorm .*$/gm) ?? []);
  const { stages: found } = JSON.parse(await plan({ train: { schedule: { stages } } }, '--json')) as {
    readonly stages: readonly { readonly batchNorm: string }[];
  };
  assert.deepEqual(
    found.map(({ batchNorm }) => batchNorm),
    ['frozen', 'adapt', 'train'],
  );
});

it('thaw plan shows the dataset used to detect catastrophic forgetting, and the allowed accuracy drop', async () => {
  const source = 'file:old';
  const oldTask = async (retention: object | undefined): Promise<string | undefined> =>
    /^previous task.*$/m.exec(await plan({ retention }))?.[0];
  assert.equal(await oldTask(undefined), undefined);
  golden('monitored previous task', String(await oldTask({ source })));
  golden('previous task with maxDrop', String(await oldTask({ source, maxDrop: 0.055 })));
  const { oldTask: found } = JSON.parse(await plan({ retention: { source } }, '--json')) as {
    readonly oldTask: object;
  };
  assert.deepEqual(found, { source, samples: 10, classes: 5, maxDrop: null, onExceed: 'stop' });
});

it('thaw plan reports how many distinct versions of each sample the augmentation produces', async () => {
  const flipped = { data: { augment: [{ flip: {} }] }, train: { schedule: { stages: stages.slice(0, 1) } } };
  assert.match(await plan(flipped), /^views {3}2 .*data\.views/m);
  const { data } = JSON.parse(await plan(flipped, '--json')) as { readonly data: Record<string, number> };
  assert.deepEqual([data.views, data.differentViews], [8, 2]);
  assert.doesNotMatch(await plan({}), /^views/m);
});

it('thaw plan estimates the duration of a sweep, except on GPUs', async () => {
  const sweep = (trainers: object): string => {
    const { spec } = parse(aTinyJob({ spec: { trainers, train: { schedule: { stages: stages.slice(0, 1) } } } })) as {
      readonly spec: object;
    };
    const parameters = { 'train.l2': { values: [0, 0.1, 0.2] } };
    return stringify({ apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneSweep', spec: { job: spec, parameters } });
  };
  const planned = async (trainers: object, ...flags: string[]): Promise<string> => {
    await writeFile(path.join(folder, 'sweep.yaml'), sweep(trainers));
    const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
    await planCommand(world).parseAsync(['sweep.yaml', ...flags], { from: 'user' });
    return world.stdoutText();
  };
  assert.match(await planned({}), /^time {7}about \d/m);
  const { seconds } = JSON.parse(await planned({}, '--json')) as { readonly seconds: number };
  assert.ok(seconds > 0);
  assert.doesNotMatch(await planned({ gpus: 1 }), /^time/m, 'the pace of a GPU is not known');
});

it('thaw plan --measure estimates the speedup from more trainers', async () => {
  const { scale } = JSON.parse(
    await plan({ train: { schedule: { stages: stages.slice(0, 1) } } }, '--measure', '--json'),
  ) as { readonly scale: ScaleSummary };
  assert.ok(scale.readSeconds > 0);
  const estimates = scale.stages.flatMap((stage) => stage.estimates);
  assert.deepEqual(
    estimates.map(({ trainers }) => trainers),
    trainersToCompare(estimates.at(-1)?.trainers ?? 0),
  );
  assert.ok(estimates.every(({ epochSeconds }) => epochSeconds > 0));
  const passes = estimates.map(({ trainers, firstPassSeconds }) => trainers * firstPassSeconds);
  assert.ok(passes.every((seconds) => seconds > 0 && Math.abs(seconds / (passes[0] ?? 0) - 1) < 1e-9));
});

it('thaw plan prints optional lines, such as test-time augmentation, only if they apply to the job', async () => {
  const plain = JSON.parse(await plan({ train: { schedule: { stages: stages.slice(0, 1) } } }, '--json')) as PlanSummary;
  const clip = (frames: number, width: number, seconds: number) => ({ frames, width, height: 100, seconds });
  const windows = { train: 80, validation: 10, test: 10, seconds: 2, ofSample: 16 };
  const staged = (changes: Partial<StageSummary>) => ({ stages: plain.stages.map((one) => ({ ...one, ...changes })) });
  const ranked = (blocks: number) =>
    staged({ ranked: { blocks, parametersMin: 10, measuredAfter: 'head' }, trainableParameters: 30, frozenParameters: 70 });
  const views = { clips: 5, crops: 1, rows: 50 };
  const shown: string[] = [];
  for (const [changes, row] of [
    [{ testViews: { ...views, seconds: 3, cacheBytes: 2000 } }, 'test    5 clips of each sample: 50 forward passes, 3.0 s on one trainer, 2.0 kB in the cache\n'],
    [{ testViews: { ...views, seconds: null, cacheBytes: 0 } }, 'test    5 clips of each sample: 50 forward passes\n'],
    [{ data: { ...plain.data, windows } }, 'videos  3:20 in total, split into 100 clips of 2.0 s; a sample is 16 consecutive clips\n'],
    [{ data: { ...plain.data, pace: { ofSample: 96, unit: 'tokens' } } }, ' test rows of 96 tokens, 8 shards\n'],
    [{ clips: [clip(8, 200, 1), clip(16, 200, 2), clip(8, 400, 3)] }, 'clips   8 frames of 200 x 100, 1.0 s per clip on one trainer; 2.0 s with 16 frames, 3.0 s with 400 x 100 pixels\n'],
    [{ data: { ...plain.data, samples: { train: 7, validation: 5, test: 3 } } }, ' 7 train / 5 validation / 3 test, 8 shards\n'],
    [staged({ trainableParameters: 30, frozenParameters: 70 }), 'parameters   30 trainable, 70 frozen\n'],
    [staged({ optimizer: 'sgd', learningRate: 0.5 }), 'optimizer    sgd, learning rate 0.5\n'],
    [staged({ boundary: ['a', 'b'], boundaryBytesPerSample: 3000 }), 'boundary     a, b: 3.0 kB per row, computed once\n'],
    [staged({ trainerBytesAtMin: 9000 }), 'memory       about 9.0 kB per trainer at trainers.min\n'],
    [{ nextBlocks: ['head/**', 'last(1)'] }, 'trainers.cache.alsoFor: [["head/**", "last(1)"]]\n'],
    [{ seconds: 90, clips: [clip(8, 200, 1)] }, '\n        excludes decoding,'],
    [{ seconds: null, clips: [clip(8, 200, 1)], warnings: ['few clips'] }, ' of disk\nwarning: few clips\n'],
    [{ trainers: 3, trainer: { processors: 2, memoryBytes: 5000, scratchBytes: 7000 } }, 'trainers 3, each with 2 CPU cores, 5.0 kB of memory and 7.0 kB of disk\n'],
    [{ oldTask: { source: 'old', samples: 9, classes: 3, maxDrop: 0.5, onExceed: 'rollback' } }, 'rolled back'],
    [staged({ stepsMax: 35, epochsMax: 5, stepsPerEpoch: 7, globalBatch: 32 }), 'steps        at most 35 (5 epochs of 7), 32 rows each\n'],
    [staged({ gradientBytes: 2000, brokerBytesPerStep: 6000 }), 'gradient     2.0 kB per step; between machines 6.0 kB at 1 trainer\n'],
    [staged({ gradientBytes: 2000, brokerBytesPerStep: 500, localSteps: 8 }), 'gradient     2.0 kB per 8 steps; between machines 500 B/step at 1 trainer\n'],
    [staged({ trainableLayers: [...'abcdefg'] }), 'layers       … 1 earlier layer\n                b\n'],
    [staged({ storedBefore: true }), 'earlier stage'],
    [ranked(1), 'blocks       the one'],
    [ranked(2), 'blocks       the 2 with the largest'],
    [ranked(2), 'parameters   10 to 30 trainable, at least 70 frozen\n'],
    [ranked(2), 'boundary     depends on'],
    [ranked(2), 'gradient     at most '],
    [staged({ viewsMet: 4, epochsMax: 9 }), 'run 4 times'],
  ] as const) {
    const text = printedPlan({ ...plain, ...changes } as PlanSummary, 'row');
    assert.ok(text.includes(row), row);
    shown.push(...text.split('\n').filter((line) => line.includes(row.trim())));
    assert.ok(!printedPlan(plain, 'row').includes(row), row);
  }
  golden('optional rows', shown);
}); // biome-ignore format: a table

it('thaw plan applies --trainers, --epochs and --set', async () => {
  const flags = ['--trainers', '3', '--epochs', '6', '--set', 'data.shards=4', '--json'];
  const found = JSON.parse(
    await plan({ train: { schedule: { stages: stages.slice(0, 1) } } }, ...flags),
  ) as PlanSummary;
  assert.deepEqual([found.trainers, found.stages[0]?.epochsMax, found.data.shards], [3, 6, 4]);
});

it('thaw plan recommends CPU core and data shard counts for a GPU job, but not for a CPU job', async () => {
  const spec = { data: { shards: 4 }, trainers: { engine: 'tensorflow', replicas: 2, max: 2 } };
  assert.doesNotMatch(await plan(spec, '--json'), /gpuFeeding|gpuBatches/);
  const summary = JSON.parse(await plan(spec, '--gpus', '1', '--json')) as Required<PlanSummary>;
  const { gpuFeeding: feeding, gpuBatches: batches } = summary;
  const advised = { ...(batches.advised ?? assert.fail('no advice')), gpuMemoryBytes: 3e9 };
  const cases = {
    'a small dataset': [{}, { advised }],
    'a large dataset': [
      { cores: 111, decodeSeconds: 0.014, requestedCores: 2, cappedBy: 'nodeSize' },
      { advised: { ...advised, shards: 4 } },
    ],
    'a large text model': [{ decodeSeconds: null, cores: 2, requestedCores: 2, cappedBy: null }, { advised: null }],
    'three GPUs': [{}, { gpus: 3, isDivisible: false, advised: null }],
  } as const;
  for (const [name, [cores, shards]] of Object.entries(cases)) {
    const changed = { ...summary, gpuFeeding: { ...feeding, ...cores }, gpuBatches: { ...batches, ...shards } };
    golden(`GPU advice for ${name}`, printedPlan(changed, 'image').match(/^(cores|shards) .*(\n {8}.*)*/gm) ?? []);
  }
});

it('thaw plan estimates step times from link speed, gradient precision and trainers per node', async () => {
  const schedule = { stages: stages.slice(0, 1) };
  const gradientsPerLink = async (gradientPrecision: string | undefined, ...flags: string[]) => {
    const text = await plan(
      { train: { schedule, gradientPrecision } },
      '--json',
      '--link-speed',
      '0.001Mbit',
      ...flags,
    );
    const found = JSON.parse(text) as PlanSummary & { readonly stepTimes: readonly StageStepTimes[] };
    const gradientSeconds = (found.stages[0]?.gradientBytes ?? 0) / 125;
    return found.stepTimes[0]?.estimates.map((one) => Number((one.exchangeSeconds / gradientSeconds).toFixed(2)));
  };
  assert.deepEqual(await gradientsPerLink(undefined), [0, 1, 1.5, 1.75]);
  assert.deepEqual(await gradientsPerLink('int16'), [0, 0.5, 0.75, 0.88]);
  assert.deepEqual(await gradientsPerLink(undefined, '--trainers-per-node', '4'), [0, 0, 0, 1]);
  const text = await plan({ train: { schedule } }, '--link-speed', '1Mbit');
  golden('step times on CPUs', text.slice(text.indexOf('step time at')).trimEnd());
});

it('thaw plan estimates multi-GPU step times for one machine and for several nodes', async () => {
  const spec = { train: { microBatch: 2, schedule: { stages: stages.slice(0, 1) } }, data: { shards: 2 } };
  const planned = async (...flags: string[]) => {
    const text = await plan({ ...spec, trainers: { max: 2 } }, '--gpus=1', '--json', '--link-speed=100Gbit', ...flags);
    return JSON.parse(text) as PlanSummary & { gpuScaling: GpuScaling; stepTimes: readonly StageStepTimes[] };
  };
  const { gpuScaling, stepTimes } = await planned();
  assert.deepEqual(
    gpuScaling.estimates.map(({ gpus, placement }) => `${gpus} ${placement}`),
    ['1 machine', '2 machine', '4 machine', '8 machine', ...[1, 2, 4, 8, 16, 32, 64].map((gpus) => `${gpus} nodes`)],
  );
  assert.equal(stepTimes[0]?.estimates[1]?.stepSeconds, gpuScaling.estimates[5]?.configured.stages[0]?.stepSeconds);
  const exchange = async (...flags: string[]) =>
    (await planned(...flags)).gpuScaling.estimates[5]?.configured.stages[0]?.exchangeSeconds ?? 0;
  const usual = await exchange();
  assert.ok((await exchange('--cores-per-trainer=1')) > usual);
  assert.ok((await exchange('--insecure-plaintext')) < usual);
  assert.equal(await exchange('--set=train.localSteps=4'), usual / 4);
  assert.doesNotMatch(await plan({}, '--json'), /gpuScaling/);
});

it('--link-speed accepts bits per second, and rejects bytes or a missing unit', () => {
  assert.deepEqual(['10Gbit', '2.5 Gbit/s', '100Mbps', '1gbit'].map(linkSpeed), [1e10, 2.5e9, 1e8, 1e9]);
  for (const text of ['10', '10GB', '10GBps', '0Gbit', '-1Gbit', ''])
    assert.throws(() => linkSpeed(text), /10Gbit$/, text);
});
