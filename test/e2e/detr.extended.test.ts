// A tiny DETR through the CLI: all three stages with dropout, then prediction from the transformers export.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { detrWorkload, writeWorkload } from '../gpu/workloads.ts';
import { trainedBy } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { thawOutput } from '../support/thaw-process.ts';

const skip = await skipWithoutEngine();

it('DETR training gives identical weights with 1 and 2 trainers, and a model that `thaw predict` runs', {
  skip,
}, async (context) => {
  const cwd = await temporaryFolder(context);
  await writeWorkload(cwd, detrWorkload);
  await trainedBy([1, 2], cwd, {
    args: ['--gpus', '0', '--fresh', '--set', 'output.formats=[onnx, savedModel]'],
  });
  const config = JSON.parse(await readFile(path.join(cwd, 'out-1/model/config.json'), 'utf8'));
  assert.deepEqual([config.architectures, config.id2label], [['DetrForObjectDetection'], { 0: 'disc', 1: 'square' }]);
  const stdout = await thawOutput(['predict', 'out-1', 'shapes/000.png', '--json', '--score', '0'], {
    cwd,
  });
  assert.equal(JSON.parse(stdout).objects.length, config.num_queries);
});
