// A LoRA stage with a ruinous learning rate, after a head search.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { writeDeepClipModel } from '../support/fixtures/clip-models.ts';
import { drownBlock, flashInput, writeFlashClips } from '../support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { trainedTwice } from '../support/trained-twice.ts';

it('a stage restarts at the same steps on one trainer, and on three with a kill', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeFlashClips(cwd, 160);
  await writeDeepClipModel(path.join(cwd, 'model'), 13);
  await drownBlock(path.join(cwd, 'model'), 4);
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: flashInput, pooling: 'ordered' },
    data: { source: 'file:flashes.csv', split: { official: true }, shards: 4 },
    train: {
      microBatch: 4,
      optimizer: { adam: { learningRate: 0.5 } },
      schedule: { preset: 'lp-lora', epochs: 1 },
    },
    output: { formats: ['safetensors'] },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
  const [alone, killed] = await trainedTwice(cwd, 'job.yaml', 'out');
  const [lora, again] = [alone.stages[1], killed.stages[1]];
  assert.equal(alone.head?.cut, 'block_3_add2');
  assert.deepEqual([lora?.restarts?.[0]?.nextLearningRate, lora?.steps, lora?.start?.count], [0.125, 10, 8]);
  assert.deepEqual([again?.restarts, again?.history[0]?.stateDigest], [lora?.restarts, lora?.history[0]?.stateDigest]);
  assert.ok(Number(lora?.history[0]?.learningRate) < 0.125 / 10);
  assert.match(await readFile(path.join(cwd, 'out/report.html'), 'utf8'), /restarted/);
});
