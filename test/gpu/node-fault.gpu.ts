// One of a job's three GPUs refuses kernels, hangs or aborts TensorFlow. As root, each trainer is PID 1, as in a container.

import assert from 'node:assert/strict';
import { stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { type Disturbance, runJob } from '../../bench/large-video/scenarios.ts';
import { bucketJob } from '../e2e/chaos/bucket-job.ts';
import { engineFaultEnv, engineFaultText } from '../support/engine-fault.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

// An idle trainer would never meet its fault.
process.env.THAW_USE_ALL_TRAINERS = '1';
const secondsMax = 400;

for (const [fault, phase, stage, reason] of [
  ['error', 'features', 0, /Internal/],
  ['error', 'compute', 1, /Internal/],
  ['hang', 'features', 0, /TrainerHung.* in features/],
  ['hang', 'compute', 1, /TrainerHung.* in compute/],
  ['hang', 'exchange', 1, /TrainerHung.* in exchange/],
  ['hang', 'evaluate', 1, /TrainerHung.* in evaluate/],
  ['abort', 'compute', 1, /session closed/],
] as const) {
  test(`a job completes without a trainer whose GPU has the fault ${fault} in ${phase}`, async (context) => {
    const folder = await temporaryFolder(context);
    const { setup, ...options } = await bucketJob(folder, 80);
    const [file, trigger] = [path.join(folder, 'fault'), path.join(folder, 'trigger')];
    await writeFile(trigger, engineFaultText({ effect: 'nullDriver', phase, stage }));
    const disturb: Disturbance = async (job) => {
      const hasExited = (): boolean => job.host('trainer-0').pids.length === 0;
      await job.until(() => hasExited() || job.seconds > secondsMax);
      assert.ok(hasExited(), 'the faulty trainer still holds its GPU');
      context.diagnostic(
        `the trainer exited after ${Math.round((Date.now() - (await stat(file)).birthtimeMs) / 1000)} s`,
      );
    };
    const firstGpu = { NULL_GPU_FAULT: fault, NULL_GPU_FAULT_FILE: file, ...engineFaultEnv(trigger) };
    const trainers = { ...options.trainers, min: 2 };
    const { events } = await runJob(
      { ...setup, gpu: { NULL_GPU_WORD: '1' }, firstGpu },
      { ...options, trainers, replicas: 3, disturb },
    );
    const lost = events.filter((event) => event.kind === 'trainerLost');
    assert.deepEqual(
      lost.map(({ trainer }) => trainer),
      ['trainer-0'],
      JSON.stringify(lost),
    );
    assert.match(lost[0]?.reason ?? '', reason);
  });
}
