// The large-video benchmark at a small size: a tiny model on CPUs, with one simulated host per trainer.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  everyFault,
  hasExtracted,
  type Run,
  runJob,
  type Setup,
  streamedFeatures,
} from '../../bench/large-video/scenarios.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';

const epochs = (count: number, learningRate = 0.01) => ({
  train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: count, learningRate }] } },
});

describe('a video job in a bucket', { skip: await skipWithoutEngine() }, () => {
  let setup: Setup;
  let calm: Run;
  const fields = epochs(8);

  before(async () => {
    const folder = await mkdtemp(path.join(tmpdir(), 'thaw-large-video-'));
    await writeTinyModel(path.join(folder, 'model'));
    const model = { source: `file:${folder}/model`, input: { preset: 'unit', frames: 4, framesPerSecond: 4 } };
    setup = { folder, model, clips: 800, classes: 4, clipBytes: 1e6, latencyMilliseconds: 20 };
    calm = await runJob(setup, { replicas: 1, fields });
  });
  after(() => rm(setup.folder, { recursive: true, force: true }));

  it('divides the pass among trainers that come and go, and ends with the same weights', async () => {
    const { measured } = await runJob(setup, {
      replicas: 1,
      fields,
      async disturb(job, bucket) {
        await job.until(hasExtracted(0.05));
        // An outage holds the pass while the new trainer starts.
        bucket.faults = { refused: 1 };
        await job.scale(2);
        await job.until(() =>
          job.events().some((event) => event.kind === 'trainerJoined' && event.trainer === 'trainer-1'),
        );
        bucket.faults = {};
        await job.until(hasExtracted(0.4));
        await job.replaceTrainer();
      },
    });
    assert.equal(measured.weightsDigest, calm.measured.weightsDigest);
    // Two more determinism checks and the killed trainer's chunks are a large part of so few clips.
    assert.ok(measured.decodesPerClip < calm.measured.decodesPerClip + 0.25, JSON.stringify(measured));
    assert.ok(measured.downloadsPerClip < calm.measured.downloadsPerClip + 0.25, JSON.stringify(measured));
  });

  it('leaves its features to a second job on new hosts', async () => {
    const { measured } = await runJob(setup, { replicas: 1, workspace: calm.workspace, fields: epochs(1, 0.02) });
    assert.ok(calm.measured.decodesPerClip >= 1 && measured.decodesPerClip < 0.1, JSON.stringify(measured));
  });

  it('survives outages, failing requests and killed coordinators with the same weights', async () => {
    const disturb = everyFault(5, { stalls: false });
    const { measured, events } = await runJob(setup, { replicas: 2, fields, trainers: streamedFeatures, disturb });
    assert.equal(measured.weightsDigest, calm.measured.weightsDigest);
    assert.equal(events.filter(({ kind }) => kind === 'coordinatorReplaced').length, 2);
  });
});
