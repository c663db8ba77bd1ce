// The LoRA stage on compact copies of videos in a bucket: a two-block V-JEPA 2 on CPUs, and one host per trainer.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import type { HostedJob } from '../../bench/large-video/hosts.ts';
import { type Disturbance, type Run, type RunOptions, runJob, type Setup } from '../../bench/large-video/scenarios.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';

const folder = await temporaryFolder({ after });
const model = { source: `file:${folder}/model`, input: { frames: 4, size: 24, sampling: 'uniform', segments: 1 } };
const [clips, trainClips, testClips] = [112, 96, 8];
const splitOf = (clip: number): string => (clip < trainClips ? 'train' : clip < clips - testClips ? 'valid' : 'test');
const keyOf = (clip: number): string => `clips/${splitOf(clip)}/class${clip % 4}/${clip}.mp4`;
const setup: Setup = { folder, model, clips, keyOf, classes: 4, clipBytes: 3e5, latencyMilliseconds: 20 };
/** The determinism check decodes the clips of one shard. Verifying another job's features decodes up to a block. */
const [checkedClips, blockSize] = [24, 32];
/** A trainer makes this many of another job's or pod's copies again. */
const comparedCopies = 2;
const headSteps = (2 * trainClips) / 8;
const noCache = { cache: { memory: '0', disk: '0' } };
const jobWith = (train: object = {}) => ({
  data: { source: 's3://data/clips', shards: 4 },
  train: { microBatch: 2, localSteps: 2, schedule: { preset: 'lp-lora', epochs: 2 }, ...train },
});

async function runWith(options: Partial<RunOptions>): Promise<Run> {
  const workspace = await ownCache(await mkdtemp(path.join(folder, 'workspace-')));
  return runJob(setup, { replicas: 1, fields: jobWith(), workspace, ...options });
}

const decodedClips = ({ measured }: Run): number => Math.round(measured.trainerDecodesPerClip * clips);

/** A rolled-back stage leaves no trace in the weights, so the losses and states of all epochs are compared too. */
async function outcomeOf({ out }: Run) {
  const { weightsDigest, badSamples, stages }: Report = JSON.parse(
    await readFile(path.join(out, 'report.json'), 'utf8'),
  );
  const losses = stages.flatMap(({ history }) =>
    history.map(({ loss, stateDigest, validation }) => [loss, stateDigest, validation]),
  );
  assert.deepEqual([stages.length, stages[1]?.history.length], [2, 2]);
  return { weightsDigest, badSamples, losses };
}

const untilLoraStep = (job: HostedJob) => job.until(({ progress }) => (progress?.step ?? 0) > headSteps);

/** Replaces the first trainer with two others. It is stopped, so that the stage does not end while they start. */
async function scaleAndKill(job: HostedJob): Promise<void> {
  spawnSync('sh', ['-c', `kill -STOP ${job.host('trainer-0').pids.join(' ')}`]);
  await job.scale(2);
  await job.replaceTrainer();
}

describe('a LoRA stage on compact copies', { skip: await skipWithoutEngine() }, () => {
  let stored: Run;

  before(async () => {
    await writeClipModel(path.join(folder, 'model'), 'V-JEPA 2');
    stored = await runWith({ trainers: noCache });
  });

  it('stores the copies of samples that are mixed at the input', async () => {
    const run = await runWith({ fields: jobWith({ mixup: {}, schedule: { preset: 'full', epochs: 2 } }) });
    assert.equal(decodedClips(run), clips + checkedClips);
  });

  it('reuses the copies of an earlier job, and makes them if that stored only features', async () => {
    const again = await runWith({ workspace: stored.workspace, fields: jobWith({ seed: 7 }), trainers: noCache });
    assert.ok(decodedClips(again) <= checkedClips + blockSize + comparedCopies + testClips, `${decodedClips(again)}`);
    const { workspace } = await runWith({ fields: jobWith({ schedule: { preset: 'linear-probe', epochs: 2 } }) });
    const later = await runWith({ workspace, trainers: noCache });
    assert.ok(decodedClips(later) <= clips + checkedClips + blockSize, `${decodedClips(later)}`);
    assert.deepEqual(await outcomeOf(later), await outcomeOf(stored));
  });

  // A job is refused unless its copies fit in the store or in memory. Those in memory are lost with the trainer.
  for (const [storeBytes, disk, remadeMin] of [
    [0, '0', trainClips],
    [8e5, '200Ki', 1],
  ] as const) {
    it(`has the same result with a store of ${storeBytes} bytes, through scaling and a kill`, async () => {
      const disturb: Disturbance = (job) => untilLoraStep(job).then(() => scaleAndKill(job));
      const run = await runWith({ storeBytes, trainers: { cache: { memory: '2Mi', disk } }, disturb });
      assert.ok(decodedClips(run) >= decodedClips(stored) + remadeMin, `${decodedClips(run)}`);
      assert.deepEqual(await outcomeOf(run), await outcomeOf(stored));
    });
  }

  it('trains on the copies of archived videos, also on new trainers', async () => {
    const disturb: Disturbance = async (job, bucket) => {
      await untilLoraStep(job);
      bucket.faults = { archived: Array.from({ length: clips - testClips }, (_, clip) => keyOf(clip)) };
      await scaleAndKill(job);
    };
    const run = await runWith({ trainers: { cache: { shared: 's3://data/features' } }, disturb });
    assert.deepEqual(await outcomeOf(run), await outcomeOf(stored));
  });
});

describe('a job whose stages all read compact copies', { skip: await skipWithoutEngine() }, () => {
  const fields = jobWith();
  let stored: Run;

  before(async () => {
    await writeClipModel(path.join(folder, 'model'), 'V-JEPA 2');
    stored = await runWith({ fields });
  });

  it('decodes each video once', () => {
    // The pass also checks this small test set, which is decoded again unless the stage is rolled back.
    assert.ok([0, testClips].includes(decodedClips(stored) - clips - checkedClips), `${decodedClips(stored)}`);
  });

  it('has the same result with preprocessing pods, through a kill and a restart of the coordinator', async () => {
    const hasMade = (copies: number) => (job: HostedJob) =>
      job.until(({ preprocessing }) => (preprocessing?.samplesDone ?? 0) >= copies);
    const run = await runWith({
      fields: { ...fields, preprocessing: { replicas: 2 } },
      async whilePreprocessing(job) {
        const { progress } = await hasMade(1)(job);
        assert.deepEqual([progress?.outlook?.operation, progress?.outlook?.samplesPlanned], ['Preprocessing', 104]);
        await job.replacePreprocessor();
        await job.restartCoordinator();
        await hasMade(clips - testClips)(job);
        assert.ok((await job.decodes('preprocessor')) < 1.25 * clips, `${await job.decodes('preprocessor')}`);
      },
    });
    // The trainer compares the pods' copies while it starts and after that, and then those that it has prefetched.
    const decodedMax = decodedClips(stored) - (clips - testClips) + 3 * comparedCopies;
    assert.ok(decodedClips(run) <= decodedMax, `${decodedClips(run)}`);
    assert.deepEqual(await outcomeOf(run), await outcomeOf(stored));
  });

  it('fails before training if too many test clips are unreadable, though the part that it reads first is within the limit', async () => {
    // With this limit, every second test clip is read first. Three of those four are within the limit of six.
    const fields = { ...jobWith(), data: { ...jobWith().data, maxBadSamples: 0.75 } };
    const tests = Array.from({ length: testClips }, (_, i) => keyOf(clips - testClips + i)).sort();
    let job: HostedJob | undefined;
    const disturb: Disturbance = async (started, bucket) => {
      job = started;
      await started.until(({ reason }) => reason !== '');
      bucket.faults = { archived: tests.slice(1) };
    };
    await assert.rejects(runWith({ fields, disturb }), /7 of 8 test samples are unreadable/);
    assert.ok(!job?.events().some(({ kind }) => kind === 'epochTrained'));
  });

  it('is refused if the copies do not fit in the workspace', async () => {
    const run = runWith({ fields, storeBytes: 8e5, trainers: noCache });
    await assert.rejects(run, /\[JobInvalid\] spec\.workspace: .* 1Gi free/);
  });
});
