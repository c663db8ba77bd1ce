// Test fixtures: output folders of a recurring job, with just the files that later runs read.

import path from 'node:path';
import { makeFolder, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { aPreparedJob } from '../../testing/a-prepared-job.ts';
import { aStage } from '../../testing/builders.ts';

export const once = aPreparedJob({ stages: [aStage()] });

export const nightly: PreparedJob = {
  ...once,
  job: { ...once.job, repeat: { serve: 'ifBetter', keep: 2 } },
};

/** The name of the run of the job `films` on a day of January 2030. */
export function runOf(day: number): string {
  return `films-3001${String(day).padStart(2, '0')}-020000`;
}

/** Writes a run's folder and returns its path. `pid` marks the run as still running. */
export async function writeRun(out: string, prepared = nightly, pid: number | null = null): Promise<string> {
  const files = resultFiles(out);
  await makeFolder(path.dirname(files.jobMark));
  await writeSavedJob(out, { jobText: '', fileName: 'job.yaml', baseDir: out }, prepared);
  await writeJobMarker(out, {
    uid: 'u',
    name: 'films',
    jobDigest: 'd',
    pid,
    state: pid === null ? 'Succeeded' : 'Running',
  });
  await writeJsonAtomic(files.labels, prepared.manifest.classes, 'writing the labels');
  return out;
}
