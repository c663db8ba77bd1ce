// A sweep's output folder: its original definition, the trials with their results, and a job file and output folder per
// trial. A stopped sweep resumes from here.

import { rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { withoutUrlSecrets } from '@thaw/common/errors/without-secrets.ts';
import { writeFileAtomic, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { readRecord } from '@thaw/results/run-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import type { PooledTest } from '@thaw/results/tested-fold.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import type { SweepShape } from '@thaw/sweep/cost.ts';
import type { GivenSweep } from '@thaw/sweep/parse-sweep.ts';
import { stringify } from 'yaml';

const sweepRecordVersion = 1;

export interface SweepRecord extends GivenSweep {
  readonly version: typeof sweepRecordVersion;
  /** Base folder for the job's relative sources. */
  readonly baseDir: string;
  /** With --fresh: the Unix time in milliseconds before which cached stages are not reused. */
  readonly stagesSince?: number;
  readonly shape: SweepShape;
  readonly trials: readonly Trial[];
  /** Seconds that the sweep has taken so far, over all its runs. */
  readonly seconds: number;
  /** Number of the best trial, once it is tested. */
  readonly winner: number | null;
  /** Metrics of the pooled out-of-fold predictions; only for cross-validation. */
  readonly together?: PooledTest;
}

/** A sweep definition with the base folder for its job's relative sources. */
export type ReadSweep = GivenSweep & Pick<SweepRecord, 'baseDir'>;

/** The record of a sweep; null if the folder holds none. */
export async function readSweepRecord(out: string): Promise<SweepRecord | null> {
  const { record, privateRecord } = sweepFiles(out);
  const read = (file: string) => readRecord<SweepRecord>(file, sweepRecordVersion, "reading the sweep's progress");
  return (await read(privateRecord)) ?? read(record);
}

export async function writeSweepRecord(out: string, record: Omit<SweepRecord, 'version'>): Promise<void> {
  const [files, what] = [sweepFiles(out), "storing the sweep's progress"];
  const whole = { version: sweepRecordVersion, ...record };
  const shown = JSON.stringify(whole, (_, value) => (typeof value === 'string' ? withoutUrlSecrets(value) : value));
  if (shown !== JSON.stringify(whole)) await writeJsonAtomic(files.privateRecord, whole, what);
  await writeJsonAtomic(files.record, JSON.parse(shown), what);
}

/** Writes the job of a trial as a file that can be run alone. */
export async function writeTrialJob(file: string, comment: string, job: object): Promise<void> {
  await writeFileAtomic(file, `# ${comment.replace(/\s+/g, ' ')}\n${stringify(job)}`, 'writing the job of a trial');
}

/** Points the `best` symlink at the best trial's output folder. */
export async function markBest(out: string, number: number): Promise<void> {
  const { best, trial } = sweepFiles(out);
  await rm(best, { recursive: true, force: true });
  await symlink(path.relative(out, trial(number)), best, 'dir');
}
