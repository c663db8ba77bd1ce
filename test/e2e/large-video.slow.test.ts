// The large-video benchmark at a small size: a tiny model on CPUs, with one simulated host per trainer. A real
// Prometheus scrapes the disturbed runs.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import {
  everyFault,
  hasExtracted,
  type Run,
  type RunOptions,
  runJob,
  type Setup,
  streamedFeatures,
} from '../../bench/large-video/scenarios.ts';
import { screenFaults, statesOf, watchJob } from '../../bench/large-video/watched-run.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { skipWithoutPrometheus } from '../support/prometheus.ts';

const epochs = (count: number, learningRate = 0.01) => ({
  train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: count, learningRate }] } },
});

const hasPrometheus = !skipWithoutPrometheus();

/** Also checks that the dashboard's first screen shows these states, is never empty, and never loses progress. */
async function runWatched(setup: Setup, options: RunOptions, states: readonly string[]): Promise<Run> {
  if (!hasPrometheus) return runJob(setup, options);
  const { screens, ...run } = await watchJob(setup, options);
  assert.deepEqual(screenFaults(screens), []);
  const shown = statesOf(screens);
  assert.deepEqual(
    states.filter((state) => !shown.includes(state)),
    [],
    String(shown),
  );
  return run;
}

describe('a job that reads its videos from a bucket', { skip: await skipWithoutEngine() }, () => {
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

  it('ends with the weights of an undisturbed run if trainers join and leave during feature extraction', async () => {
    const options: RunOptions = {
      replicas: 1,
      fields,
      async disturb(job, bucket) {
        // A short outage makes indexing last for several scrapes.
        bucket.faults = { refused: 1 };
        while (bucket.counts.refused === 0) await delay(100);
        await delay(2500);
        bucket.faults = {};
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
    };
    const { measured } = await runWatched(setup, options, ['Indexing', 'Extracting', 'Succeeded']);
    assert.equal(measured.weightsDigest, calm.measured.weightsDigest);
    // Two more determinism checks and the killed trainer's chunks are a large part of so few clips.
    assert.ok(measured.decodesPerClip < calm.measured.decodesPerClip + 0.25, JSON.stringify(measured));
    assert.ok(measured.downloadsPerClip < calm.measured.downloadsPerClip + 0.25, JSON.stringify(measured));
  });

  it('shares its cached features with a second job on new hosts', async () => {
    const { measured } = await runJob(setup, { replicas: 1, workspace: calm.workspace, fields: epochs(1, 0.02) });
    assert.ok(calm.measured.decodesPerClip >= 1 && measured.decodesPerClip < 0.1, JSON.stringify(measured));
  });

  it('ends with the weights of an undisturbed run despite outages, failed requests and killed coordinators', async () => {
    const disturb = everyFault(5, { stalls: false });
    const options = { replicas: 2, fields, trainers: streamedFeatures, disturb };
    const { measured, events } = await runWatched(setup, options, ['Extracting', 'Training', 'Succeeded']);
    assert.equal(measured.weightsDigest, calm.measured.weightsDigest);
    assert.equal(events.filter(({ kind }) => kind === 'coordinatorReplaced').length, 2);
  });
});
