// Complete runs of models with layers that Keras lacks. The trained model can be the source of another job.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { trainedBy } from '../support/determinism.ts';
import { adapterStages, unfreezingStages, writeFamilyJob } from '../support/fixtures/synthetic-family.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';
import { runThaw } from '../support/thaw-process.ts';

describe('model families', { skip: await skipWithoutTensorflow() }, () => {
  it('Swin trains deterministically with 1 and 2 trainers, and exports to transformers', async (context) => {
    const folder = await temporaryFolder(context);
    await writeFamilyJob(folder, 'Swin', unfreezingStages(3));
    await trainedBy([1, 2], folder);
    const { status, said } = await runThaw(['model', 'export', 'out-1', '--format', 'transformers'], { cwd: folder });
    assert.equal(status, 0, said);
    assert.ok(existsSync(resultFiles(path.join(folder, 'out-1')).classifierWeights), said);
  });

  it('a ConvNeXt trained with adapters can be the source model of another job', async (context) => {
    const folder = await temporaryFolder(context);
    await writeFamilyJob(folder, 'ConvNeXtV2', adapterStages);
    await trainedBy([1], folder, { out: 'adapted' });
    assert.ok(existsSync(resultFiles(path.join(folder, 'adapted-1')).adapterWeights));
    await writeFamilyJob(folder, 'ConvNeXtV2', { ...unfreezingStages(1), model: { source: 'file:adapted-1' } });
    const { stages } = await trainedBy([1], folder);
    assert.equal(stages.length, 2);
  });
});
