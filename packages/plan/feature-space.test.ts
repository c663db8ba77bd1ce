import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { sumOf } from '@thaw/common/data/sum.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { cacheWarning, plannedCacheWarnings } from './feature-space.ts';
import type { PreparedJob } from './prepared-job.ts';
import { aLargeGpuJob } from './testing/large-gpu-job.ts';
import { featureLevelBytes, trainerNeeds } from './trainer-needs.ts';

const gibibyte = 2 ** 30;

/** Returns a function that builds a job on 8 shards with this many GiB of features. */
async function sizedJobs(context: TestContext) {
  const cacheDirectory = await temporaryFolder(context);
  await writeTinyJob(cacheDirectory);
  const base = await aLargeGpuJob(cacheDirectory, { trainable: ['head/**'] });
  const withSamples = (train: number) => ({
    ...base,
    plan: { ...base.plan, samples: { train, validation: 0, test: 0 } },
  });
  const sized = (gibibytes: number, trainers: object = {}): PreparedJob => ({
    ...withSamples(Math.floor((gibibytes * gibibyte) / sumOf(featureLevelBytes(withSamples(1))))),
    job: { ...base.job, trainers: { ...base.job.trainers, ...trainers } },
  });
  return { sized, cacheDirectory };
}

test('the warning for features that exceed the disk budget suggests a budget that is large enough', async (context) => {
  const { sized, cacheDirectory } = await sizedJobs(context);
  const warningWith = (gibibytes: number) =>
    cacheWarning(sized(180, { cache: { diskBytes: gibibytes * gibibyte } }), { cacheDirectory, isWorkspace: false });
  const advised = Number(/trainers\.cache\.disk to (\d+)Gi/.exec(warningWith(10) ?? '')?.[1]);
  assert.deepEqual([advised, warningWith(advised)], [180, undefined]);
});

test('features that are cached in a bucket or fit in memory cause no disk warning', async (context) => {
  const { sized, cacheDirectory } = await sizedJobs(context);
  for (const job of [{ ...sized(1e6), sharedBucket: {} as never }, sized(1, { cache: { diskBytes: 0 } })])
    assert.deepEqual(plannedCacheWarnings(job, cacheDirectory), []);
});

test('feature cache warnings name the Kubernetes volume size that the features need', async (context) => {
  const { sized, cacheDirectory } = await sizedJobs(context);
  assert.match(plannedCacheWarnings(sized(180), cacheDirectory).at(-1) ?? '', /^on Kubernetes.* 240Gi /);
  assert.match(
    cacheWarning(sized(3e6), { cacheDirectory, isWorkspace: true }) ?? '',
    /workspace volume with 4000000Gi/,
  );
});

test("a trainer's disk request grows with its share of the cached features, up to 32 GiB", async (context) => {
  const { sized } = await sizedJobs(context);
  const jobs = [sized(4, { min: 8 }), sized(160, { min: 8 }), sized(160, { min: 64 }), sized(160, { min: 2 })];
  assert.deepEqual(
    jobs.map((job) => Math.round(trainerNeeds(job).cacheBytes / gibibyte)),
    [4, 20, 20, 32],
  );
});
