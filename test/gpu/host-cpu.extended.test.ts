// A GPU job does not depend on its host's CPU. The comparisons cover the instruction sets that this machine has.

import assert from 'node:assert/strict';
import { chmod, mkdir, readFile, realpath, rm } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import sharp from 'sharp';
import { cachedFfmpeg, repositoryRoot } from '../../packages/setup/locations.mjs';
import { reportIn } from '../support/determinism.ts';
import { writeFiles } from '../support/fixtures/temporary-folder.ts';
import { eventsOf, runThaw } from '../support/thaw-process.ts';
import { nullGpu } from './null-gpu.ts';
import { aGpuJob, assertRanOnGpu, type GpuJob, runArgs } from './train-workload.ts';
import { stagedVideoWorkload, taskWorkload, type Workload } from './workloads.ts';

const images = taskWorkload('imageClassification');

function withOlderCpuInfo(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const preload = JSON.stringify(path.join(repositoryRoot, 'test/gpu/older-cpu.cjs'));
  return { ...env, NODE_OPTIONS: `${env.NODE_OPTIONS} --require ${preload}` };
}

it('a trainer with other CPU flags joins a GPU job', async (context) => {
  const stages = [{ name: 'head', trainable: ['head/**'], steps: 2 }];
  const job = await aGpuJob(context, { ...images, stages, trainers: { replicas: 2, min: 2 } }, { NULL_GPU_COUNT: '2' });
  const env = { ...withOlderCpuInfo(job.env), OLDER_CPU_DEVICE: 'GPU-00000000-0000-0000-0000-000000000001' };
  const ended = await runThaw([...runArgs, '--trainers', '2'], { ...job, env });
  const { devices } = await assertRanOnGpu(job, ended);
  assert.ok(devices.includes(env.OLDER_CPU_DEVICE), String(devices));
  const ready = eventsOf(ended.stdout).filter(({ kind }) => kind === 'trainerReady');
  assert.equal(ready.length, 2);
  assert.deepEqual(ready[0]?.engineClass, ready[1]?.engineClass, 'their cache keys are equal');
});

/** Makes every library that selects code by the CPU's features avoid AVX2, FMA and AVX-512. */
async function withoutWideSimd(env: NodeJS.ProcessEnv): Promise<NodeJS.ProcessEnv> {
  const wrapper = cachedFfmpeg(env);
  const ffmpeg = await realpath(wrapper);
  await rm(path.join(env.THAW_CACHE as string, 'ffmpeg')); // a link into the real cache
  await writeFiles('/', { [wrapper]: `#!/bin/sh\nexec '${ffmpeg}' -cpuflags sse2 "$@"\n` });
  await chmod(wrapper, 0o755);
  return {
    ...withOlderCpuInfo(env),
    GLIBC_TUNABLES: 'glibc.cpu.hwcaps=-AVX2,-FMA,-FMA4,-AVX512F,-AVX512VL',
    // The targets of Highway that libvips may not use: AVX2 and all above it.
    VIPS_VECTOR: '1023',
    JSIMD_FORCESSE2: '1',
  };
}

/**
 * Runs differ in which clips share a block, which does not affect their features. A clip's position in the block can, so each
 * frame is compared together with its offset (packages/training/cache/block-positions.ts).
 */
const frameBytes = 24 * 24 * 3;

/** The distinct tensors that a run uploads, and its final weights. */
async function hostResults(context: TestContext, { cwd }: GpuJob, name: 'native' | 'older') {
  const [uploads, out] = [path.join(cwd, `${name}.uploads`), path.join(cwd, name)];
  const gpu = await nullGpu(cwd, { NULL_GPU_UPLOAD_LOG: uploads, NULL_GPU_UPLOAD_UNIT: String(frameBytes) });
  const env = name === 'older' ? await withoutWideSimd(gpu.env) : gpu.env;
  const { status, said } = await runThaw(['run', 'job.yaml', '--out', out], { cwd, env });
  assert.equal(status, 0, said);
  assert.deepEqual((await gpu.observed()).problems, []);
  const tensors = new Set((await readFile(uploads, 'utf8')).split('\n'));
  context.diagnostic(`${tensors.size} distinct uploads`);
  assert.ok(tensors.size > 20);
  return { tensors: [...tensors].sort(), weights: (await reportIn(out)).weightsDigest };
}

/** Noise in three formats, which has to be resized. */
async function writePhotos(folder: string): Promise<void> {
  const raw = { width: 301, height: 203, channels: 3 } as const;
  for (let index = 0; index < 20; index++) {
    const random = keyedStream(index, 'probe', 'pixels');
    const pixels = Uint8Array.from({ length: raw.width * raw.height * raw.channels }, () => 256 * random.uniform());
    const file = path.join(folder, 'photos', String(index % 2), `${index}.${['jpg', 'png', 'webp'][index % 3]}`);
    await mkdir(path.dirname(file), { recursive: true });
    await sharp(pixels, { raw }).toFile(file);
  }
}

const augment = [{ crop: {} }, { rotate: { degrees: 20 } }, { brightness: { amount: 0.3 } }];
const workloads: Readonly<Record<string, Workload>> = {
  'augmented images': { ...images, data: { fields: { source: 'file:photos', augment }, write: writePhotos } },
  'videos, with a head search and compact copies': stagedVideoWorkload,
};

for (const [name, workload] of Object.entries(workloads)) {
  it(`the host sends the same bytes to the GPU without AVX2 and AVX-512: ${name}`, async (context) => {
    const job = await aGpuJob(context, workload);
    assert.deepEqual(await hostResults(context, job, 'older'), await hostResults(context, job, 'native'));
  });
}
