// Tests of the main job rely on THAW_TEST_SIZE_FACTOR. A rule that reads the dataset's size without it fails here.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, it } from 'node:test';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { withBucket } from '../../bench/large-video/scenarios.ts';
import { writeClipModelOfWidth } from '../../test/support/fixtures/clip-models.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { prepareJob } from './prepare-job.ts';
import type { PreparedJob } from './prepared-job.ts';
import { preprocessingPods } from './preprocessing-pods.ts';

const folder = await temporaryFolder({ after });
const [videos, factor] = [250_000, 500];

async function planOf(sizeFactor: number): Promise<PreparedJob> {
  const job = { task: 'videoClassification', model: 'file:model', data: 's3://data/clips', trainers: { gpus: 1 } };
  const dataset = { clips: videos / sizeFactor, classes: 5, clipSeconds: 10, clipBytes: 3e6, latencyMilliseconds: 0 };
  process.env.THAW_TEST_SIZE_FACTOR = String(sizeFactor);
  try {
    const options = {
      jobText: JSON.stringify(job),
      fileName: 'job.yaml',
      baseDir: folder,
      cacheDirectory: `${folder}/cache`,
    };
    const prepared = await withBucket({ ...dataset, folder, model: {} }, ({ env }) =>
      prepareJob({ ...options, s3: s3Environment(env) }),
    );
    return { ...prepared, preprocessing: { replicas: preprocessingPods(prepared) } };
  } finally {
    delete process.env.THAW_TEST_SIZE_FACTOR;
  }
}

/** Everything that the rules have chosen, with the numbers of samples and warmup steps divided by `divisor`. */
function choicesOf({ job, plan, trace = [], graph, preprocessing }: PreparedJob, divisor: number) {
  const divided = (counts: object | undefined) =>
    counts && Object.fromEntries(Object.entries(counts).map(([key, count]) => [key, Math.ceil(count / divisor)]));
  const stages = job.stages.map(({ warmupSteps, sampleLimit, subsetValidation, ...stage }) => ({
    ...stage,
    counts: divided({ warmupSteps, ...sampleLimit, subset: subsetValidation?.samples ?? 0 }),
    intervals: subsetValidation?.intervals,
  }));
  return {
    job: { ...job, stages },
    graph,
    rules: trace.map(({ rule }) => rule.name),
    samples: divided({ ...plan.samples, searched: plan.headSearch?.samples }),
    startsEarly: plan.startsEarly,
    preprocessing,
  };
}

it('500 clips with the size factor get the plan of 250,000', async () => {
  await writeClipModelOfWidth(path.join(folder, 'model'), 1024, 16);
  const [large, small] = [await planOf(1), await planOf(factor)];
  assert.deepEqual(choicesOf(small, 1), choicesOf(large, factor));
  const { data, stages } = small.job;
  assert.deepEqual(
    stages.map(({ name, readsCopies, accumulatesGradients, subsetValidation }) => [
      name,
      readsCopies,
      accumulatesGradients,
      subsetValidation?.intervals,
    ]),
    [
      ['head', true, undefined, undefined],
      ['lora', true, true, 14],
    ],
  );
  assert.deepEqual([data.shards, stages[1]?.microBatch], [64, 4]);
});
