// The sizes of calls, on two blocks that are as wide as V-JEPA 2's.

import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import { writeClipModelOfWidth } from '../../test/support/fixtures/clip-models.ts';
import { writeFlashClips } from '../../test/support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { prepareJob } from './prepare-job.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  await writeClipModelOfWidth(path.join(folder, 'model'), 1024, 16);
  for (const clips of [900, 20_000]) {
    await writeFlashClips(folder, clips);
    await rename(path.join(folder, 'flashes.csv'), path.join(folder, `${clips}.csv`));
  }
});

/** The block size, and the LoRA stage's shards and micro-batch. */
async function sizesOf(clips: number, ...set: string[]) {
  const jobText = JSON.stringify({
    task: 'videoClassification',
    model: { source: 'file:model', input: { size: 224, frames: 8, segments: 1 } },
    data: { source: `file:${clips}.csv`, split: { official: true } },
    train: { schedule: { preset: 'lp-lora' } },
    trainers: { gpus: 1 },
  });
  const options = { jobText, fileName: 'job.yaml', set, baseDir: folder, cacheDirectory: `${folder}/cache` };
  const { job, graph } = await prepareJob(options);
  const lora = job.stages[1] ?? assert.fail('no LoRA stage');
  return { block: blockSizeOf(graph), shards: stageShards(job.data, lora), microBatch: lora.microBatch };
}

it('a GPU call has at least 9,000 tokens, and the batch stays the same', async () => {
  assert.deepEqual(await sizesOf(20_000), { block: 16, shards: 8, microBatch: 16 });
  assert.deepEqual(await sizesOf(20_000, 'model.input.segments=3'), { block: 4, shards: 32, microBatch: 4 });
});

it('the sizes do not depend on the trainers', async () => {
  assert.deepEqual(await sizesOf(20_000, 'trainers.replicas=32'), { block: 16, shards: 8, microBatch: 16 });
});

it("a small job and the job file's shards keep their micro-batch", async () => {
  const { block, microBatch } = await sizesOf(900);
  assert.deepEqual([block, microBatch], [2, 2]);
  assert.deepEqual(await sizesOf(20_000, 'data.shards=64'), { block: 16, shards: 64, microBatch: 2 });
});

it('a CPU gets a larger micro-batch only for small frames', async () => {
  const onCpu = (size: number) => sizesOf(20_000, 'trainers.gpus=0', `model.input.size=${size}`);
  assert.deepEqual(await onCpu(224), { block: 2, shards: 64, microBatch: 2 });
  assert.ok(16 * (await onCpu(32)).microBatch >= 128);
});
