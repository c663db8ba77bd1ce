// The unfrozen cases of the large-video benchmark at a small size: a two-block V-JEPA 2 on CPUs, and one host per trainer.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type Run, type RunOptions, runJob, type Setup, streamedFeatures } from '../../bench/large-video/scenarios.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';

const folder = await temporaryFolder({ after });
const input = { frames: 4, size: 24, sampling: 'uniform', segments: 1 };
const frameBytes = 4 * 24 * 24 * 3;
const model = { source: `file:${folder}/model`, input };
const setup: Setup = { folder, model, clips: 80, classes: 4, clipBytes: 1e5, latencyMilliseconds: 20 };
const jobWith = (schedule: object, data: object = {}) => ({
  data: { source: 's3://data/clips', shards: 4, ...data },
  train: { microBatch: 2, localSteps: 2, schedule },
  output: { weights: 'last' },
});
/** The runs share no features. */
const runWith = async (options: RunOptions): Promise<Run> =>
  runJob(setup, { ...options, workspace: await ownCache(await mkdtemp(path.join(folder, 'workspace-'))) });
/** The determinism check decodes a block of clips too. */
const isDecodedOnce = ({ measured }: Run): boolean => measured.trainerDecodesPerClip < 1.5;

describe('unfrozen stages on videos in a bucket', { skip: await skipWithoutEngine() }, () => {
  const fields = jobWith({
    stages: [
      { name: 'head', trainable: ['head/**'], epochs: 1 },
      { name: 'block', trainable: ['head/**', 'last(1)'], epochs: 3, learningRate: 1e-4 },
    ],
  });
  let stored: Run;

  before(async () => {
    await writeClipModel(path.join(folder, 'model'), 'V-JEPA 2');
    stored = await runWith({ replicas: 1, fields, trainers: streamedFeatures });
  });

  it('read their features from a feature bucket in every epoch, and decode nothing again', () => {
    const { fetchedBytesPerClip, storedBytesPerClip } = stored.measured;
    assert.ok(isDecodedOnce(stored) && fetchedBytesPerClip > 2 * storedBytesPerClip, JSON.stringify(stored.measured));
  });

  it('end with the same weights without a cache', async () => {
    const { measured } = await runWith({
      replicas: 1,
      fields,
      storeBytes: 0,
      trainers: { cache: { memory: '0', disk: '0' } },
    });
    assert.ok(measured.trainerDecodesPerClip > 3, JSON.stringify(measured));
    assert.equal(measured.weightsDigest, stored.measured.weightsDigest);
  });

  it('end with the same weights with a partial cache, while trainers join and are killed', async () => {
    const storeBytes = (setup.clips * stored.measured.storedBytesPerClip) / 2;
    const disk = `${Math.round(storeBytes / 4 / 1024)}Ki`;
    const disturb: RunOptions['disturb'] = async (job) => {
      await job.until(({ progress }) => (progress?.step ?? 0) > 10);
      // The stage must not end while the new trainer starts. A decoder may have exited already, which `kill` tolerates.
      spawnSync('sh', ['-c', `kill -STOP ${job.host('trainer-0').pids.join(' ')}`]);
      await job.scale(2);
      await job.until(() =>
        job.events().some((event) => event.kind === 'trainerJoined' && event.trainer === 'trainer-1'),
      );
      await job.replaceTrainer();
    };
    const run = await runWith({ replicas: 1, fields, disturb, storeBytes, trainers: { cache: { memory: '0', disk } } });
    assert.equal(run.measured.weightsDigest, stored.measured.weightsDigest);
  });

  for (const preset of ['ulmfit', 'lp-lora']) {
    it(`store the decoded frames for ${preset} without augmentation`, async () => {
      const fields = jobWith({ preset, epochs: 2 }, { augment: [] });
      const run = await runWith({ replicas: 1, fields, trainers: streamedFeatures });
      assert.ok(isDecodedOnce(run) && run.measured.storedBytesPerClip > frameBytes, JSON.stringify(run.measured));
    });
  }
});
