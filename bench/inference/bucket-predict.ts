// Measures `thaw predict` from a bucket to a bucket: what kills cost, how memory grows, and its time against the
// extraction pass of training. The bucket and the GPU are simulated, so this measures no real GPU or network.

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { killAll, startThaw, until } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { saveResult } from '../harness/result-file.ts';
import { peakBytesOf } from '../large-video/hosts.ts';
import { runJob, type Setup, withBucket } from '../large-video/scenarios.ts';
import { simulatedGpu } from '../large-video/unfrozen.ts';

const pollMilliseconds = 250;

/** Labels all clips. The command is killed when each of the `kills` fractions of them has been downloaded. */
function predict(setup: Setup, out: string, kills: readonly number[] = []) {
  const { folder: cwd, gpu, clips } = setup;
  return withBucket(setup, async (bucket) => {
    const env = { ...(gpu && (await nullGpu(cwd, { ...gpu, NODE_OPTIONS: '' })).env), ...bucket.env };
    const args = ['predict', out, 's3://data/clips', '--csv', 's3://data/labels.csv', '--gpus', gpu ? '1' : '0'];
    for (const share of kills) {
      const killed = await startThaw(args, { cwd, env });
      await until(killed, () => bucket.counts.downloads >= share * clips);
      await killAll(killed);
    }
    const thaw = await startThaw(args, { cwd, env });
    // The sum of the peaks of the command and its largest child, which holds the model.
    const peaks = { command: 0, model: 0 };
    while (!(await Promise.race([thaw.ended, delay(pollMilliseconds)]))) {
      peaks.command = Math.max(peaks.command, peakBytesOf(thaw.pid));
      peaks.model = Math.max(peaks.model, ...(await thaw.family()).map(({ pid }) => peakBytesOf(pid)));
    }
    const { status, said, seconds } = await thaw.ended;
    const csv = String(bucket.objects.get('labels.csv'));
    assert.equal(status, 0, said);
    assert.equal(new Set(csv.match(/^"s3:[^"]+/gm)).size, clips);
    assert.deepEqual(
      [csv.split('\n').length - 2, bucket.objects.size - 1, await thaw.temporaryFiles()],
      [clips, clips, []],
    );
    return { csv, seconds, peakBytes: peaks.command + peaks.model, downloadsPerClip: bucket.counts.downloads / clips };
  });
}

const cases: Readonly<Record<string, (folder: string, clips?: number) => Promise<object>>> = {
  async kills(folder, clips = 5000) {
    const model = { source: 'hf:timm/resnet18.a1_in1k', input: { frames: 2, size: 32 } };
    const setup = { folder, model, clips, classes: 4, clipSeconds: 1, clipBytes: 2e4, latencyMilliseconds: 20 };
    const { out } = await runJob({ ...setup, clips: 80 }, { replicas: 1 });
    const tenth = await predict({ ...setup, clips: Math.ceil(clips / 10) }, out);
    const calm = await predict(setup, out);
    const { csv, downloadsPerClip } = await predict(setup, out, [0.2, 0.5, 0.8]);
    if (csv !== calm.csv) reportFailure('the kills changed the predictions');
    return {
      clips,
      isIdentical: csv === calm.csv,
      downloadsPerClip,
      peakBytes: calm.peakBytes,
      memoryRatio: calm.peakBytes / tenth.peakBytes,
    };
  },
  async gpu(folder, clips = 1000) {
    const model = { source: 'hf:facebook/vjepa2-vitl-fpc64-256' };
    // The GPU is slowed, so that two cores stand in for a GPU node's.
    const gpuSlowdown = 120;
    const setup = {
      folder,
      model,
      gpu: simulatedGpu(gpuSlowdown),
      clips,
      classes: 4,
      clipSeconds: 10,
      clipBytes: 1e6,
      latencyMilliseconds: 60,
    };
    const {
      out,
      measured: { passSeconds },
    } = await runJob(setup, { replicas: 1 });
    const { seconds, downloadsPerClip } = await predict(setup, out);
    // The pass does not include loading and compiling the model, which is nearly all that a command on few clips does.
    const { seconds: startSeconds } = await predict({ ...setup, clips: 5 }, out);
    return {
      clips,
      gpuSlowdown,
      passSeconds,
      seconds,
      startSeconds,
      downloadsPerClip,
      timeRatio: seconds / passSeconds,
    };
  },
};

export function benchBucketPredict(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  return inFolder(async (folder) => {
    for (const [name, run] of namedCases(cases, options.cases)) {
      const result = { name, ...(await run(folder, options.images)) };
      print(JSON.stringify(result));
      await saveResult('bucket-predict', result, ['name']);
    }
    return [];
  });
}
