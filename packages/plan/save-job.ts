// Saves a prepared job in its output folder, where a resume finds it.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import type { SettingChange } from '@thaw/job/corrections.ts';
import { type JobText, type SavedJob, savedJobVersion } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { PreparedJob } from './prepared-job.ts';

export async function writeSavedJob(
  out: string,
  text: JobText,
  prepared: PreparedJob,
  changes: readonly SettingChange[] = [],
  stagesSince = 0,
): Promise<void> {
  const { jobText, fileName, baseDir, set } = text;
  const { jobDigest, job, modelDigest, manifest, graph, previousGraph, plan } = prepared;
  const commit = prepared.pretrained?.commit;
  const saved: SavedJob = {
    version: savedJobVersion,
    release: plan.release,
    ...{ jobText, fileName, baseDir, ...(set && { set }) },
    resolved: job,
    jobDigest,
    modelDigest,
    ...(plan.isModelUnverified && { hasOtherModelReader: true }),
    ...(commit !== undefined && { modelCommit: commit }),
    dataDigest: manifest.digest,
    graphDigest: digestOfJson(graph),
    ...(previousGraph && { previousGraphDigest: digestOfJson(previousGraph) }),
    ...(changes.length > 0 && { changes }),
    ...(stagesSince > 0 && { stagesSince }),
  };
  await writeJsonAtomic(resultFiles(out).givenJob, saved, 'saving the job file in the output folder');
}
