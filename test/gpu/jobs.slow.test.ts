import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { reportIn } from '../support/determinism.ts';
import { oneOf } from '../support/endless-run.ts';
import { eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { aGpuJob, assertRanOnGpu, runArgs, trainOnGpu } from './train-workload.ts';
import { stagedVideoWorkload, taskWorkload, transformerWorkloads } from './workloads.ts';

const images = taskWorkload('imageClassification');

it('a CNN trains on a Blackwell GPU with TF32 by default and no CPU fallback', async (context) => {
  const stages = [
    { name: 'head', trainable: ['head/**'], steps: 2 },
    { name: 'last', trainable: ['last(1)'], steps: 2, batchNorm: 'adapt' },
    { name: 'all', trainable: ['**'], epochs: 2, batchNorm: 'train', l2sp: 0.01 },
  ];
  const train = { gradientPrecision: 'int16', ema: { decay: 0.9 }, gradientClip: { norm: 1 }, l2: 0.01 };
  const job = await aGpuJob(context, { ...images, stages, train }, { NULL_GPU_CAPABILITY: '12.0' });
  const { gpu, counters } = await trainOnGpu(job);
  assert.match(gpu, /compute capability 12\.0,.* TF32$/);
  assert.ok(counters['flops gemm tf32'] && counters['flops conv tf32']);
});

it('a local SGD job trains on two GPUs without a CPU fallback', async (context) => {
  const stages = [{ name: 'all', trainable: ['**'], steps: 5, batchNorm: 'train', l2sp: 0.01 }];
  const train = { localSteps: 2, ema: { decay: 0.9 }, gradientClip: { norm: 1 } };
  const job = await aGpuJob(context, { ...images, stages, train }, { NULL_GPU_COUNT: '2' });
  const { devices } = await trainOnGpu(
    job,
    '--trainers',
    '2',
    '--set',
    'trainers.replicas=2',
    '--set',
    'trainers.min=2',
  );
  assert.equal(devices.length, 2);
});

it('a video transformer trains without TF32 if the job asks for float32', async (context) => {
  const job = await aGpuJob(context, transformerWorkloads.vjepa2);
  const { gpu, counters } = await trainOnGpu(job, '--set', 'trainers.products=float32');
  assert.doesNotMatch(gpu, /TF32/);
  assert.ok(counters['flops gemm f32'] && !counters['flops gemm tf32']);
});

it('the head search and the LoRA stage of a video job run without a CPU fallback', async (context) => {
  // On so small a GPU, the trainer first checks that the largest head fits.
  const job = await aGpuJob(context, stagedVideoWorkload, { NULL_GPU_MIB: '1800' });
  await trainOnGpu(job);
  const { head, stages } = await reportIn(job.out);
  assert.deepEqual([head?.samples, stages.length, stages[1]?.steps], [40, 2, 8]);
});

it('a language model trains on the GPU with bfloat16 matrix multiplications', async (context) => {
  const job = await aGpuJob(context, transformerWorkloads.llama);
  const { counters } = await trainOnGpu(job, '--set', 'trainers.products=bfloat16');
  assert.ok(counters['flops gemm bf16']);
});

it('a job on two GPUs recovers from a killed trainer and from a killed run', async (context) => {
  const stages = [{ name: 'endless', trainable: ['head/**'], epochs: 100_000 }];
  const job = await aGpuJob(context, { ...images, stages }, { NULL_GPU_COUNT: '2' });
  const start = async (...args: string[]) => {
    const thaw = await startThaw([...args, '--trainers', '2'], job);
    const count = (wanted: string) => eventsOf(thaw.stdout()).filter(({ kind }) => kind === wanted).length;
    const trainsWith = async (trainers: number) => {
      await until(thaw, () => count('trainerReady') >= trainers);
      const epochs = count('epochEvaluated');
      await until(thaw, () => count('epochEvaluated') > epochs + 1);
    };
    return { thaw, trainsWith };
  };
  const first = await start(...runArgs);
  try {
    await first.trainsWith(2);
    process.kill(await oneOf(first.thaw, 'trainer'), 'SIGKILL');
    await first.trainsWith(3);
  } finally {
    await killAll(first.thaw);
  }
  const resumed = await start('run', '--resume', 'out', '--json');
  await resumed.trainsWith(2).finally(() => killAll(resumed.thaw));
  const { devices } = await assertRanOnGpu(job, await runThaw(['run', '--resume', 'out', '--finish', '--json'], job));
  assert.deepEqual(
    devices.map((uuid) => uuid.at(-1)),
    ['0', '1'],
  );
});

it('a job fails with GpuOutOfMemory on a 2 GB GPU, and resumes on a GPU with more memory', async (context) => {
  const stages = [{ name: 'all', trainable: ['**'], steps: 1, microBatch: 64 }];
  const fields = { source: 'builtin:vgg16', weights: { none: {} } };
  const job = await aGpuJob(context, { ...images, model: { ...images.model, fields }, stages });
  const small = { ...job, env: { ...job.env, NULL_GPU_MIB: '2048' } };
  assert.match((await runThaw(['plan', 'job.yaml'], small)).stdout, /^GPU .* GB.*\nwarning: .*Null GPU.*microBatch/m);
  const full = await runThaw(runArgs, small);
  assert.equal(full.status, 1);
  assert.match(full.said, /GpuOutOfMemory.*train\.microBatch.*data\.shards.*model\.adapters/);
  await thawOutput(['run', '--resume', 'out'], job);
});

it('thaw run rejects a GPU or driver that is too old, and names the minimum version', async (context) => {
  const job = await aGpuJob(context, images);
  for (const [settings, reason] of [
    [{ NULL_GPU_CAPABILITY: '5.2' }, /EngineUnavailable.*5\.2.*6\.0/],
    [{ NULL_GPU_CAPABILITY: '10.0', NULL_GPU_DRIVER: '570.86' }, /EngineUnavailable.*570\.86.*575/],
  ] as const) {
    assert.match((await runThaw(runArgs, { ...job, env: { ...job.env, ...settings } })).said, reason);
  }
});

it('thaw init writes gpus: 1 to the job file if there is a usable GPU, unless --gpus overrides it', async (context) => {
  const job = await aGpuJob(context, images);
  const file = path.join(job.cwd, 'images.yaml');
  for (const [args, settings, trainers] of [
    [[], {}, { gpus: 1 }],
    [['--gpus', '0'], {}, { gpus: 0 }],
    [[], { NULL_GPU_CAPABILITY: '5.2' }, undefined],
  ] as const) {
    await runThaw(['init', 'images', ...args], { ...job, env: { ...job.env, ...settings } });
    assert.deepEqual(parse(await readFile(file, 'utf8')).trainers, trainers);
    await rm(file);
  }
});

it('the mock GPU driver refuses to initialize outside a test environment', async (context) => {
  const job = await aGpuJob(context, images);
  await rm(path.join(job.env.THAW_CACHE as string, 'null-gpu'));
  assert.match((await runThaw(runArgs, job)).said, /EngineUnavailable.*cuInit/);
});
