// Two video jobs whose compact copies fit in their workspace only one at a time, with processes in place of pods.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, symlink } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { claimFolder } from '@thaw/coordinator/workspace/claims.ts';
import type { HostedJob } from '../../bench/large-video/hosts.ts';
import { type Disturbance, emptyWorkspace, type RunOptions, runJob } from '../../bench/large-video/scenarios.ts';
import { reportIn } from '../support/determinism.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';

const [clips, trainClips, testClips] = [144, 128, 8];
/** A job's copies take 2.3 MB, and features may fill three quarters of a volume. */
const volumeBytes = 4.5e6;

/** Replaces the feature store with a small volume, which exists as long as the process that has mounted it. */
async function limitStore(context: TestContext, workspace: string): Promise<void> {
  const [store, mounted] = [path.join(workspace, featureFolder), await mkdtemp(path.join(workspace, '..', 'volume-'))];
  const script = `mount -t tmpfs -o size=${volumeBytes} tmpfs "$0" && echo && read _`;
  const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  const holder = spawn('unshare', ['--mount', ...asRoot, 'sh', '-c', script, mounted], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  context.after(() => holder.stdin.end());
  await once(holder.stdout, 'data', { signal: AbortSignal.timeout(60_000) });
  await mkdir(path.dirname(store), { recursive: true });
  await symlink(`/proc/${holder.pid}/root${mounted}`, store);
}

it('two jobs that do not fit together download each video once', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const folder = await temporaryFolder(context);
  const workspace = await emptyWorkspace(folder);
  await Promise.all([writeClipModel(path.join(folder, 'model'), 'V-JEPA 2'), limitStore(context, workspace)]);
  const model = { source: `file:${folder}/model`, input: { frames: 4, size: 24, sampling: 'uniform', segments: 1 } };
  const splitOf = (clip: number) => (clip < trainClips ? 'train' : clip < clips - testClips ? 'valid' : 'test');
  /** Returns the downloads per video from the job's start on. Its coordinator has inspected a few dozen before. */
  const run = async (name: string, options: Partial<RunOptions>): Promise<number> => {
    const keyOf = (clip: number): string => `clips/${splitOf(clip)}/class${clip % 4}/${name}${clip}.mp4`;
    const fields = {
      data: { source: 's3://data/clips', shards: 32 },
      train: { microBatch: 2, schedule: { preset: 'lp-lora', epochs: 1 } },
      preprocessing: { replicas: 1 },
    };
    // Trainers that cache nothing would download a video again as soon as its copy is evicted.
    const trainers = { cache: { memory: '0', disk: '0' } };
    const setup = { folder, model, clips, keyOf, classes: 4, clipBytes: 3e6, latencyMilliseconds: 0 };
    let inspected = 0;
    const whilePreprocessing: Disturbance = async (job, bucket) => {
      inspected = bucket.counts.downloads;
      await options.whilePreprocessing?.(job, bucket);
      await job.until(({ preprocessing }) => preprocessing?.podsWanted === 0);
    };
    const { measured, out } = await runJob(setup, {
      replicas: 1,
      workspace,
      fields,
      trainers,
      ...options,
      whilePreprocessing,
    });
    // The report downloads each suspicious clip for its thumbnail.
    const shown = (await reportIn(out)).labelReview?.listed.length ?? 0;
    return measured.downloadsPerClip - (inspected + shown) / clips;
  };
  const claims = () => claimFolder(workspace).read();

  let later: ReturnType<typeof run> | undefined;
  const startSecond = async (job: HostedJob): Promise<void> => {
    later = run('b', {
      // A coordinator that finds the copies in the store asks for no preprocessing pods.
      async disturb(second) {
        await second.restartCoordinator();
        assert.equal((await second.until(() => true)).preprocessing ?? null, null);
      },
    });
    await job.until(() => claims().length === 2);
    assert.deepEqual(claims().filter(({ isGranted }) => isGranted).length, 1);
  };
  const first = await run('a', { whilePreprocessing: startSecond });
  const second = await (later ?? assert.fail());
  const downloads = [first, second];
  context.diagnostic(`downloads per video: ${downloads.map((count) => count.toFixed(3)).join(', ')}`);
  assert.ok(Math.max(...downloads) <= 1.1, downloads.join());
});
