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
  it(`${isTaken ? 'takes' : 'does not take'} a nats-server ${version} on PATH`, async (context) => {
    const folder = await temporaryFolder(context);
    const file = path.join(folder, 'nats-server');
    await writeFile(file, `#!/bin/sh\necho 'nats-server: v${version}'\n`);
    await chmod(file, 0o755);
    assert.equal(natsServerPath({ PATH: folder, THAW_CACHE: folder }), isTaken ? file : null);
  });
}

const tooNew = { ...h100, capability: '12.0' };
for (const [what, { built, cards = [], wanted }, chosen] of [
  ['nothing', {}, 'tensorflow-cpu'],
  ['a card', { cards: [h100] }, 'tensorflow'],
  ['a card that it has no kernels for', { cards: [tooNew] }, 'tensorflow-cpu'],
  ['a card, and the engine for processors', { cards: [h100], built: '0' }, 'tensorflow-cpu'],
  ['the engine for GPUs', { built: '1' }, 'tensorflow'],
  ['the engine for GPUs, and is told to take the other', { built: '1', wanted: '0' }, 'tensorflow-cpu'],
  ['the engine for processors, and is told to take the other', { built: '0', wanted: '1' }, 'tensorflow'],
] as readonly [string, { built?: string; cards?: (typeof h100)[]; wanted?: string }, string][]) {
  it(`takes ${chosen} where there is ${what}`, {
    skip: process.platform !== 'linux' || process.arch !== 'x64',
  }, async (context) => {
    const folder = await temporaryFolder(context);
    const env = { PATH: await scriptGpus(folder, cards), THAW_CACHE: folder };
    if (built) await mkdir(engineDirectory({ ...env, THAW_TENSORFLOW_GPU: built }), { recursive: true });
    assert.equal(chosenTensorflow({ ...env, THAW_TENSORFLOW_GPU: wanted }).package, chosen);
  });
}
