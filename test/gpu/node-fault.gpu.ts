// One of a job's GPUs stops launching kernels.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { type Disturbance, runJob } from '../../bench/large-video/scenarios.ts';
import { bucketJob } from '../e2e/chaos/bucket-job.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

for (const [stage, phase] of ['the extraction pass', 'an unfrozen stage'].entries()) {
  test(`a job completes without a trainer whose GPU fails in ${phase}`, async (context) => {
    const folder = await temporaryFolder(context);
    const { setup, ...options } = await bucketJob(folder, 80);
    const file = path.join(folder, 'fault');
    const disturb: Disturbance = async (job) => {
      await job.until(({ generation, progress }) => generation > 0 && progress?.stage === stage);
      await writeFile(file, '');
      const { faults } = await job.until((status) => status.faults.length > 0);
      context.diagnostic(JSON.stringify(faults));
    };
    const gpus = { gpu: { NULL_GPU_WORD: '1' }, firstGpu: { NULL_GPU_FAULT_FILE: file } };
    const { events } = await runJob({ ...setup, ...gpus }, { ...options, replicas: 2, disturb });
    assert.deepEqual(
      events.flatMap((event) => (event.kind === 'trainerLost' ? [event.trainer] : [])),
      ['trainer-0'],
    );
  });
}
