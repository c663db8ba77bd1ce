// A text classification job on a test's bucket. Its samples need no decoder.

import type { TestContext } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { dataSpecOf } from '../../data-spec.ts';
import { indexDataset } from '../../index-dataset.ts';

/** `changes` replace fields of the job's spec. */
export async function bucketJob(context: TestContext, endpoint: string, changes: object = {}) {
  const job = { task: 'textClassification', model: 'hf:a/b', data: 's3://data', ...changes };
  const { spec } = parseJobFile(JSON.stringify(job), 'job').job;
  const options = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context), s3: { endpoint } };
  return { spec, options, index: () => indexDataset(dataSpecOf(spec), options) };
}
