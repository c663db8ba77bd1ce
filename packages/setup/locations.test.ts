import assert from 'node:assert/strict';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { h100, scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { chosenTensorflow, engineDirectory, natsServerPath } from './locations.mjs';

for (const [version, isTaken] of [
  ['2.9.25', false],
  ['2.10.3', false],
  ['2.10.4', true],
  ['2.10.29', true],
  ['2.11.0', true],
  ['3.0.1', true],
  ['1.12.5', false],
] as const) {
  it(`setup ${isTaken ? 'takes' : 'does not take'} the nats-server on PATH if its version is ${version}`, async (context) => {
    const folder = await temporaryFolder(context);
    const file = path.join(folder, 'nats-server');
    await writeFile(file, `#!/bin/sh\necho 'nats-server: v${version}'\n`);
    await chmod(file, 0o755);
    assert.equal(natsServerPath({ PATH: folder, THAW_CACHE: folder }), isTaken ? file : null);
  });
}

const tooNew = { ...h100, capability: '12.0' };
for (const [what, { built, cards = [], wanted }, chosen] of [
  ['no GPU and no installed engine', {}, 'tensorflow-cpu'],
  ['a GPU', { cards: [h100] }, 'tensorflow'],
  ['an unsupported GPU', { cards: [tooNew] }, 'tensorflow-cpu'],
  ['a GPU and the CPU engine installed', { cards: [h100], built: '0' }, 'tensorflow-cpu'],
  ['the GPU engine installed', { built: '1' }, 'tensorflow'],
  ['the GPU engine installed and THAW_TENSORFLOW_GPU=0', { built: '1', wanted: '0' }, 'tensorflow-cpu'],
  ['the CPU engine installed and THAW_TENSORFLOW_GPU=1', { built: '0', wanted: '1' }, 'tensorflow'],
] as readonly [string, { built?: string; cards?: (typeof h100)[]; wanted?: string }, string][]) {
  it(`setup chooses ${chosen} on a machine with ${what}`, {
    skip: process.platform !== 'linux' || process.arch !== 'x64',
  }, async (context) => {
    const folder = await temporaryFolder(context);
    const env = { PATH: await scriptGpus(folder, cards), THAW_CACHE: folder };
    if (built) await mkdir(engineDirectory({ ...env, THAW_TENSORFLOW_GPU: built }), { recursive: true });
    assert.equal(chosenTensorflow({ ...env, THAW_TENSORFLOW_GPU: wanted }).package, chosen);
  });
}
