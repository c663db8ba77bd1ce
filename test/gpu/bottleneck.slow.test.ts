// Causes each bottleneck in a real job under the null driver, and reads the coordinator's metric.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { engineUnavailableReason } from '../../packages/setup/engine.mjs';
import { smallVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { startSimulatedBucket } from '../support/s3/simulated-bucket.ts';
import { killAll, startThaw, until } from '../support/thaw-process.ts';
import { nullGpu } from './null-gpu.ts';

const endless = (trainable: string) => ({
  schedule: { stages: [{ name: 'long', trainable: [trainable], steps: 1e6 }] },
});

describe('the bottleneck of a GPU job', {
  skip: engineUnavailableReason({ ...process.env, THAW_TENSORFLOW_GPU: '1' }) ?? false,
}, () => {
  const spec = { train: endless('**'), data: { shards: 1 } };

  it('is the GPU if its kernels are slow', (context) =>
    assertNamed(context, 'gpu', { spec, env: { NULL_GPU_KERNEL_US: '5000' } }));

  it('is the host if launches are slow', (context) =>
    assertNamed(context, 'host', { spec, env: { NULL_GPU_LAUNCH_US: '2000' } }));

  it('is the exchange if two trainers have a large gradient', (context) => {
    const head = [{ globalAveragePooling: {} }, { dense: { units: 2048 } }, { dense: { units: 4096 } }];
    const large = { model: { head }, data: { shards: 2 }, train: endless('head/**'), trainers: { replicas: 2 } };
    return assertNamed(context, 'exchange', { spec: large, env: { NULL_GPU_COUNT: '2' } });
  });

  it('is decoding if the videos are large', async (context) =>
    assertNamed(context, 'decoding', (await onVideos(context, '1280x720')).job));

  it('is the bucket if that is slow', async (context) => {
    const { job, bucket } = await onVideos(context, '64x48');
    const onStart = () => {
      bucket.latencyMilliseconds = 20_000;
    };
    await assertNamed(context, 'bucket', { ...job, onStart });
  });
});

interface Job {
  readonly spec: Fields;
  readonly env: NodeJS.ProcessEnv;
  /** Called once the trainer is ready. */
  readonly onStart?: () => void;
}

async function onVideos(context: TestContext, size: string) {
  const video = await smallVideo(await temporaryFolder(context), { name: 'clip.mp4', size, seconds: 1 });
  const clips = { clips: 2000, classes: 2, videos: [video], clipBytes: video.length + 64, latencyMilliseconds: 0 };
  const bucket = await startSimulatedBucket(clips);
  context.after(() => bucket.close());
  const spec = {
    task: 'videoClassification',
    model: { input: { frames: 4, sampling: 'uniform' }, head: undefined },
    data: { source: 's3://data/clips' },
    train: endless('head/**'),
  };
  return { bucket, job: { spec, env: bucket.env } };
}

/** Requires the bottleneck for three seconds in a row, and that no other job ever reports the GPU. */
async function assertNamed(context: TestContext, expected: string, { spec, env, onStart }: Job): Promise<void> {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, { changes: { spec: { ...spec, trainers: { ...(spec.trainers as Fields), gpus: 1 } } } });
  const gpu = await nullGpu(cwd, { NULL_GPU_TIMING: '1', NULL_GPU_WORD: '1', NODE_OPTIONS: '' });
  const thaw = await startThaw(['run', 'job.yaml'], { cwd, env: { ...gpu.env, ...env } });
  try {
    const log = path.join(resultFiles(path.join(cwd, 'out')).logs, 'coordinator.jsonl');
    const readLog = () => readFile(log, 'utf8').catch(() => '');
    const port = await until(thaw, async () => /"metricsPort":(\d+).*trainerReady/s.exec(await readLog())?.[1]);
    onStart?.();
    const named: (string | undefined)[] = [];
    const hasSettled = () => named.length >= 6 && named.slice(-6).every((one) => one === expected);
    while (!hasSettled() && named.length < 180) {
      await delay(500);
      const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      named.push(/^thaw_coordinator_bottleneck_info.*resource="(\w+)".* 1$/m.exec(text)?.[1]);
    }
    assert.ok(hasSettled(), named.join());
    assert.equal(named.includes('gpu'), expected === 'gpu', named.join());
  } finally {
    await killAll(thaw);
  }
}
