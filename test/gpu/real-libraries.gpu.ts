// Checks the real NVIDIA libraries from a checkout, from the packed install and inside the trainer image. It needs no
// GPU. Run it by hand, as root on Debian: `node --import tsx test/gpu/real-libraries.gpu.ts`. It downloads the CUDA
// build (3 GB) into THAW_CACHE, and builds the images in a temporary store, for which it needs about 25 GB of disk.

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Check } from '@thaw/cli/doctor/check.ts';
import { cudaLibraryPaths } from '@thaw/engine/tensorflow/cuda-libraries.ts';
import { engineDirectory, repositoryRoot } from '../../packages/setup/locations.mjs';
import { fetchMissing } from '../../packages/setup/parts.mjs';
import { run, timed } from '../../packages/setup/run.mjs';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { buildNullDriver } from './build-driver.ts';
import { nullGpu } from './null-gpu.ts';

const folder = await mkdtemp(path.join(tmpdir(), 'thaw-real-libraries-'));
const env = { ...process.env, THAW_TENSORFLOW_GPU: '1', CONTAINERS_STORAGE_CONF: path.join(folder, 'storage.conf') };
const packedThaw = path.join(folder, 'prefix/bin/thaw');
const nvidia = '/thaw/engine/nvidia';
/** The shortest command that trains without a coordinator, which the trainer image lacks. */
const train = ['thaw', 'lr-find', '/job/job.yaml', '--steps', '20'];

describe('the real NVIDIA libraries', () => {
  before(async () => {
    await fetchMissing(['tensorflowGpu'], env, timed);
    await installPackage();
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('pass the library check of `thaw doctor` in a source checkout', async () => {
    assertLibraryCheck(await execute(path.join(repositoryRoot, 'thaw'), 'doctor', '--json'));
  });

  it('pass the library check of `thaw doctor` in the installed npm package', async () => {
    assertLibraryCheck(await execute(packedThaw, 'doctor', '--json'));
  });

  describe('the trainer image', () => {
    before(createContainer);
    after(() => execute('buildah', 'rm', 'trainer'));

    it('contains NVIDIA libraries that pass the check of `thaw doctor`', async () =>
      assertLibraryCheck(await inImage(['thaw', 'doctor', '--json'])));

    it('suggests setting runtimeClassName when a job finds no GPU driver', async () => {
      await assert.rejects(inImage(['env', 'CUDA_VISIBLE_DEVICES=0', ...train]), /runtimeClassName/);
    });

    it('fails its base image check if zlib, which cuDNN needs, is missing', async () => {
      const script = `${repositoryRoot}/cli/images/check-base.cjs:/thaw/check-base.cjs:ro`;
      const mounts = [script, hidden('/lib/x86_64-linux-gnu/libz.so.1')];
      await assert.rejects(
        inImage(['node', '/thaw/check-base.cjs', ...cudaLibraryPaths], mounts),
        /incompatible base image: libcudnn/,
      );
    });

    it('trains a job when the mock GPU driver is mounted where GKE mounts its driver', async () => {
      await inImage(train, await nullDriverMounts());
    });

    it('runs the GPU self-test, which times every mode and rejects the zeros of the mock driver', async () => {
      const printed = await inImage(['sh', '-c', 'thaw doctor --gpu || true'], await nullDriverMounts());
      assert.match(printed, /FAILED +with fused attention +[\d.,]+ ms per clip.*3 of 3 checks failed/s);
    });

    it('contains the CUDA compiler files that TensorFlow needs to compile a GPU kernel', async () => {
      const mounts = [
        ...(await nullDriverMounts()),
        `${repositoryRoot}/test/gpu/compile-kernel.cjs:/thaw/kernel.cjs:ro`,
      ];
      const command = ['sh', '-c', `node /thaw/kernel.cjs ${cudaLibraryPaths.join(' ')} 2>&1`];
      // If ptxas fails, TensorFlow only warns and passes the kernel to the null driver, which accepts anything.
      const warning = /Falling back to compilation by driver/;
      assert.doesNotMatch(await inImage(command, mounts), warning);
      for (const file of ['bin/ptxas', 'nvvm/libdevice/libdevice.10.bc']) {
        assert.match(await inImage(command, [...mounts, hidden(`${nvidia}/cuda_nvcc/${file}`)]), warning);
      }
    });
  });
});

function assertLibraryCheck(doctorJson: string): void {
  const { parts } = JSON.parse(doctorJson) as { parts: Check[] };
  assert.equal(parts.find(({ part }) => part === 'NVIDIA libraries')?.state, 'ok', doctorJson);
}

async function installPackage(): Promise<void> {
  const archive = (await execute('npm', 'pack', '--silent', repositoryRoot)).split('\n').at(-1);
  // With another prefix, npm would not read this machine's registry and certificate settings.
  const settings = ['--globalconfig', await execute('npm', 'config', 'get', 'globalconfig')];
  await execute('npm', 'install', '--global', '--prefix', 'prefix', '--ignore-scripts', ...settings, `./${archive}`);
}

async function createContainer(): Promise<void> {
  const storage = `[storage]\ndriver = "overlay"\ngraphroot = "${folder}/images"\nrunroot = "${folder}/run"\n`;
  await writeFile(env.CONTAINERS_STORAGE_CONF, `${storage}[storage.options.overlay]\nskip_mount_home = "true"\n`);
  const base = await execute(path.join(repositoryRoot, 'test/cluster/base'));
  await execute(packedThaw, 'k8s', 'images', 'build', '--gpu', '--with', 'buildah', '--base', base);
  await execute('buildah', 'from', '--name', 'trainer', 'localhost/thaw-trainer:dev');
  await writeTinyJob(path.join(folder, 'job'), { changes: { spec: { trainers: { gpus: 1 } } } });
  await writeFile(path.join(folder, 'empty'), '');
}

/**
 * Mounts the null driver, and its stand-ins over NVIDIA's libraries. TensorFlow, ptxas and libdevice still come from
 * the image.
 */
async function nullDriverMounts(): Promise<string[]> {
  const { driver } = await buildNullDriver();
  const gpu = await nullGpu(folder);
  return [
    `${driver}:/usr/local/nvidia/lib64:ro`,
    `${driver}:/usr/local/nvidia/bin:ro`,
    `${gpu.env.THAW_CACHE}/null-gpu:/cache/null-gpu:ro`,
    ...cudaLibraryPaths.map((name) => `${engineDirectory(gpu.env)}/nvidia/${name}:${nvidia}/${name}:ro`),
  ];
}

/** A mount that replaces a file of the image with an empty one. */
function hidden(file: string): string {
  return `${folder}/empty:${file}:ro`;
}

function inImage(command: readonly string[], mounts: readonly string[] = []): Promise<string> {
  const volumes = [`${folder}/job:/job:ro`, ...mounts].flatMap((mount) => ['--volume', mount]);
  return execute('buildah', 'run', '--isolation', 'chroot', ...volumes, 'trainer', '--', ...command);
}

async function execute(command: string, ...args: string[]): Promise<string> {
  return (await run(command, args, { cwd: folder, env })).trim();
}
