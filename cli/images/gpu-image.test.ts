import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmod, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { imageContainerfile } from './containerfile.ts';
import { type ImageContents, thawImage, trainerImage } from './image-list.ts';

/** The image's environment on a base with these variables. ENV expands variables as a shell does. */
function environmentOf(image: ImageContents, base: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  const exports = Array.from(imageContainerfile(image).matchAll(/^ENV (.*)/gm), ([, values]) => `export ${values}`);
  const options = { env: { PATH: '/usr/bin', ...base }, encoding: 'utf8' } as const;
  const lines = execFileSync('/bin/sh', ['-c', [...exports, 'env'].join('\n')], options).split('\n');
  return Object.fromEntries(lines.map((line) => line.split('=')));
}

test('the trainer image adds the NVIDIA driver folders to PATH and LD_LIBRARY_PATH', () => {
  const env = environmentOf(trainerImage);
  assert.equal(env.PATH, '/thaw/bin:/usr/bin:/usr/local/nvidia/bin');
  assert.equal(env.LD_LIBRARY_PATH, '/usr/local/nvidia/lib64');
  assert.equal(env.NVIDIA_DRIVER_CAPABILITIES, 'compute,utility');
  assert.equal(
    environmentOf(trainerImage, { LD_LIBRARY_PATH: '/opt' }).LD_LIBRARY_PATH,
    '/opt:/usr/local/nvidia/lib64',
  );
});

test('container images override the NVIDIA_VISIBLE_DEVICES=all setting of a CUDA base image', () => {
  for (const image of [thawImage, trainerImage]) {
    assert.equal(environmentOf(image, { NVIDIA_VISIBLE_DEVICES: 'all' }).NVIDIA_VISIBLE_DEVICES, 'void');
  }
});

test('the base image check fails if an NVIDIA library does not load or ptxas does not run', async (context) => {
  const folder = await temporaryFolder(context);
  const ptxas = 'engine/nvidia/cuda_nvcc/bin/ptxas';
  await writeFiles(folder, {
    'check-base.cjs': await readFile(new URL('./check-base.cjs', import.meta.url), 'utf8'),
    'node_modules/koffi/index.js': `exports.load = (file) => {
      if (/cudnn/.test(file)) throw new Error('libz.so.1: not found');
      return { func: () => () => null };
    };`,
    [ptxas]: '#!/bin/sh\n',
  });
  const check = (...libraries: string[]): string => {
    const { status, stderr } = spawnSync(process.execPath, ['check-base.cjs', ...libraries], { cwd: folder });
    return `${status} ${stderr}`.trim();
  };
  assert.equal(check(), '0');
  assert.match(check('libcublas.so'), /^1 .*ptxas/);
  await chmod(path.join(folder, ptxas), 0o755);
  assert.equal(check('libcublas.so'), '0');
  assert.match(check('libcublas.so', 'libcudnn.so'), /^1 .*libcudnn\.so does not load: libz\.so\.1.*zlib1g/);
});
