// A run's job, as its output folder stores it. A resume starts from the resolved job, and compares the job file with its own.

import type { Digest } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SettingChange } from '@thaw/job/corrections.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { migrateSavedJob } from '../migration/saved-job.ts';
import { resultFiles } from '../result-files.ts';
import { readRecord } from '../run-files.ts';
import { blobsStartingWith } from './find-blobs.ts';

export const savedJobVersion = 2;

export interface JobText {
  readonly jobText: string;
  /** Name of the job file, as error messages show it. */
  readonly fileName: string;
  /** Fields overridden on the command line. */
  readonly set?: readonly string[];
  /** Folder where relative `file:` sources start. */
  readonly baseDir: string;
}

export interface SavedJob extends JobText {
  readonly version: typeof savedJobVersion;
  /** A release that can finish the run. */
  readonly release: string;
  readonly jobDigest: Digest;
  readonly resolved: ResolvedJob;
  readonly modelDigest: Digest;
  /** Set if the same pretrained model can have another digest in this release. */
  readonly hasOtherModelReader?: true;
  /** Commit of a hub model. A resumed run uses this commit even if the branch has moved. */
  readonly modelCommit?: string;
  readonly dataDigest: string;
  /** The blobs of the model's graph, and of the source model with its original classifier. */
  readonly graphDigest?: string;
  readonly previousGraphDigest?: string;
  /** The settings that resumes have changed, oldest first. The other fields describe the job after them. */
  readonly changes?: readonly SettingChange[];
  /** With --fresh: the Unix time in milliseconds before which cached stages are not reused. */
  readonly stagesSince?: number;
}

/** Reads a run's job. Throws OutputConflict if the folder holds none, VersionUnknown or StorageFailed. */
export async function readSavedJob(out: string): Promise<SavedJob> {
  const { givenJob: file, blobs } = resultFiles(out);
  const saved = await readRecord<SavedJob>(
    file,
    savedJobVersion,
    'reading the job file in the output folder',
    (stored) => migrateSavedJob(stored, (prefix) => blobsStartingWith(blobs, prefix)),
  );
  if (saved) return saved;
  throw new ThawError('OutputConflict', `${out} contains no run to resume: ${file} does not exist`);
}
