import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { gpuProfile } from './device-profile.ts';
import { gpuJobTime } from './gpu-job-time.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { defaultHardware } from './gpu-step-time.ts';
import { jobTimes } from './job-work.ts';
import type { PreparedJob } from './prepared-job.ts';
import { aLargeGpuJob } from './testing/large-gpu-job.ts';

const folder = await temporaryFolder({ after });
let prepared: PreparedJob;
before(async () => {
  await writeTinyJob(folder, { images: { perClass: 10 } });
  prepared = await aLargeGpuJob(folder, { trainable: ['head/**'] });
});

/** Each kind of work has its own decimal places in a sum. */
const profile = () => ({ frozenSeconds: 1000, shardSeconds: 0.5, evaluationSeconds: (samples: number) => samples });

function changed(changes: Partial<ResolvedJob>): PreparedJob {
  const plan = { ...prepared.plan, samples: { train: 100, validation: 10, test: 7 } };
  return { ...prepared, plan, job: { ...prepared.job, ...changes } };
}

const withViews = () => changed({ data: { ...prepared.job.data, testViews: { clips: 1, crops: 3 } } });

test("a job's times are its work at the profile's speed", () => {
  const { stages, testSeconds, cachedTestSeconds, probeSeconds } = jobTimes(changed({}), profile);
  assert.deepEqual(stages, [{ passSeconds: 110_000, shardSeconds: 0.5, validationSeconds: 10 }]);
  assert.deepEqual([testSeconds, cachedTestSeconds, probeSeconds], [7007, 7, 3 * 32 * 1000]);
});

test('mixup of pixels runs the frozen layers in each step instead of in the pass', () => {
  const mixed = changed({ train: { ...prepared.job.train, mixup: { at: 'pixels' } as never } });
  assert.deepEqual(jobTimes(mixed, profile).stages, [
    { passSeconds: 10_000, shardSeconds: 16_000.5, validationSeconds: 10 },
  ]);
});

test('the test evaluates each view, and a calibration the cached features of the validation set', () => {
  const calibrated = changed({ output: { ...prepared.job.output, calibrate: 'temperature' } });
  assert.deepEqual(
    [jobTimes(withViews(), profile).testSeconds, jobTimes(calibrated, profile).testSeconds],
    [21_021, 7017],
  );
});

test("a GPU job's end includes the test of every view", () => {
  const job = withViews();
  const work = sampleWork(job, defaultHardware);
  const { endSeconds } = gpuJobTime(job, { ...defaultHardware, gpus: 1, placement: 'machine', work });
  const tested = gpuProfile(job)(job.stages[0] ?? assert.fail()).evaluationSeconds(21);
  assert.equal(endSeconds, tested + jobTimes(job, profile).exportSeconds);
});
