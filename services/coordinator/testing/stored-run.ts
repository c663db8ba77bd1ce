// The output folder of a run that has stopped before its first step.

import path from 'node:path';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { readSavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { saveDataset } from '../output/saved-dataset.ts';
import { openStoredRun, prepareStored } from '../resume/prepare-stored.ts';
import type { ResumeOptions } from '../resume/stored-samples.ts';
import { storeArtifacts } from '../store-artifacts.ts';

/** `startedAs` stands for what another release would have made of the job file. */
export async function aStoredRun(
  folder: string,
  jobText: string,
  more: Partial<PrepareOptions> = {},
  startedAs: Partial<PrepareOptions> = {},
) {
  const out = path.join(folder, 'out');
  const text = { jobText, fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, out, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true, ...more };
  const begun = await prepareJob({ ...options, ...startedAs });
  await writeSavedJob(out, text, begun);
  await saveDataset(out, begun);
  const blobs = diskBlobStore(resultFiles(out).blobs);
  const { artifacts } = await storeArtifacts(begun, { blobs });
  const resume = async (changes: Partial<ResumeOptions> = {}): Promise<PreparedJob> =>
    prepareStored({ ...options, ...changes }, await openStoredRun(out, await readSavedJob(out)), { endedStages: 0 });
  return { begun, resume, out, options, artifacts, blobs };
}
