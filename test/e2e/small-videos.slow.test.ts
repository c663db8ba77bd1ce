// A LoRA job on videos that are smaller than their compact copies would be.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { flashInput } from '../support/fixtures/flash-clips.ts';
import { smallVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { ownCache, packsBelow } from '../support/own-cache.ts';
import { startSimulatedBucket } from '../support/s3/simulated-bucket.ts';
import { thawOutput } from '../support/thaw-process.ts';

it('small videos in a bucket get no copies, and are not downloaded again in each epoch', async (context) => {
  const [cwd, clips] = [await temporaryFolder(context), 60];
  await writeClipModel(path.join(cwd, 'model'), 'V-JEPA 2');
  const video = await smallVideo(cwd, { name: 'clip.mp4', size: '32x18', rate: '4', seconds: 1 });
  const options = { clips, classes: 2, videos: [video], clipBytes: video.length + 64, latencyMilliseconds: 0 };
  const bucket = await startSimulatedBucket(options);
  context.after(() => bucket.close());
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: { ...flashInput, size: 64 } },
    data: { source: 's3://data/clips', split: { official: true }, shards: 2 },
    train: { schedule: { preset: 'lp-lora', epochs: 3 } },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
  const cache = await ownCache(path.join(cwd, 'cache'));
  await thawOutput(['run', 'job.yaml', '--trainers', '1'], { cwd, env: { ...bucket.env, THAW_CACHE: cache } });
  const levels = new Set((await packsBelow(cache)).map(({ level }) => level.name));
  assert.ok(levels.size > 0 && !levels.has('copies'), [...levels].join());
  assert.ok(bucket.counts.downloads < 2 * clips, `${bucket.counts.downloads} downloads`);
});
