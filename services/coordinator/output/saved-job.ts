// Saves the job file in the output folder, so that a run can resume without the original. Also saves the resolved job,
// so that a changed job can be rejected with the name of the changed field.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { correctableText, type SettingChange, withoutCorrections } from '@thaw/job/corrections.ts';
import { digestedFields, jobDigest as digestOfJob } from '@thaw/job/job-digest.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readRecord } from '@thaw/results/run-files.ts';

const savedJobVersion = 1;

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
  readonly jobDigest: string;
  readonly resolved: ResolvedJob;
  readonly modelDigest: string;
  /** Commit of a hub model. A resumed run uses this commit even if the branch has moved. */
  readonly modelCommit?: string;
  readonly dataDigest: string;
  /** Version of the defaults that the run started with; absent for version 1. */
  readonly defaults?: number;
  /** The settings that resumes have changed, oldest first. The other fields describe the job after them. */
  readonly changes?: readonly SettingChange[];
  /** With --fresh: the Unix time in milliseconds before which cached stages are not reused. */
  readonly stagesSince?: number;
}

export async function writeSavedJob(
  out: string,
  text: JobText,
  prepared: PreparedJob,
  changes: readonly SettingChange[] = [],
  stagesSince = 0,
): Promise<void> {
  const { jobText, fileName, baseDir, set } = text;
  const { jobDigest, job, modelDigest, manifest, defaults } = prepared;
  const commit = prepared.pretrained?.commit;
  const digests = {
    jobDigest,
    modelDigest,
    ...(commit !== undefined && { modelCommit: commit }),
    dataDigest: manifest.digest,
  };
  const file = { jobText, fileName, baseDir, ...(set && { set }) };
  const saved: SavedJob = {
    version: savedJobVersion,
    ...file,
    resolved: job,
    ...digests,
    defaults,
    ...(changes.length > 0 && { changes }),
    ...(stagesSince > 0 && { stagesSince }),
  };
  await writeJsonAtomic(resultFiles(out).givenJob, saved, 'saving the job file in the output folder');
}

/** Reads the job file of an earlier run. Throws OutputConflict when the folder holds none that could be resumed. */
export async function readSavedJob(out: string): Promise<SavedJob> {
  const file = resultFiles(out).givenJob;
  const saved = await readRecord<SavedJob>(file, savedJobVersion, 'reading the job file in the output folder');
  if (saved) return saved;
  throw new ThawError('OutputConflict', `${out} contains no run to resume: ${file} does not exist`);
}

/** Whether the job is the saved one, apart from corrections. */
export function isSameJob(saved: SavedJob, { job, jobDigest, modelDigest, manifest }: PreparedJob): boolean {
  const uncorrected = digestOfJob(withoutCorrections(job, saved.resolved), {
    model: modelDigest,
    data: manifest.digest,
  });
  return saved.jobDigest === jobDigest || saved.jobDigest === uncorrected;
}

/** Throws OutputConflict, naming what has changed, unless isSameJob(). */
export function requireSameJob(saved: SavedJob, prepared: PreparedJob): void {
  if (isSameJob(saved, prepared)) return;
  const { job, jobDigest, modelDigest, manifest } = prepared;
  const remedy = `a run can be resumed only with other ${correctableText}. Undo the change, or start a new run`;
  const refuse = (message: string): never => {
    throw new ThawError('OutputConflict', `${message}; ${remedy}`, {
      data: { found: saved.jobDigest, wanted: jobDigest },
    });
  };
  const changed = firstDifference(
    digestedFields(saved.resolved),
    digestedFields(withoutCorrections(job, saved.resolved)),
  );
  if (changed) {
    const { path, before, now } = changed;
    refuse(
      `the job has changed: found ${jobFilePaths[path] ?? path} ${JSON.stringify(now)}; expected ${JSON.stringify(before)}`,
    );
  }
  if (modelDigest !== saved.modelDigest) {
    refuse(`the model ${job.model.source} has changed: found ${modelDigest}; expected ${saved.modelDigest}`);
  }
  refuse(`the dataset ${job.data.source} has changed: found ${manifest.digest}; expected ${saved.dataDigest}`);
}

/** Job file paths of the digest fields whose names differ from their paths. */
const jobFilePaths: Readonly<Record<string, string>> = {
  threads: 'trainers.threads',
  engine: 'trainers.engine',
  products: 'trainers.products',
  weights: 'output.weights',
  metric: 'output.metric',
  calibrate: 'output.calibrate',
};

interface Difference {
  readonly path: string;
  readonly before: unknown;
  readonly now: unknown;
}

export function firstDifference(before: unknown, now: unknown, path = ''): Difference | null {
  const areObjects = isObject(before) && isObject(now);
  if (!areObjects) return JSON.stringify(before) === JSON.stringify(now) ? null : { path, before, now };
  for (const key of new Set([...Object.keys(before), ...Object.keys(now)])) {
    const found = firstDifference(before[key], now[key], path === '' ? key : `${path}.${key}`);
    if (found) return found;
  }
  return null;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return value !== null && typeof value === 'object';
}
