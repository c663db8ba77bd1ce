// Opens the job of a file that a command was given, with its model and its data, checked as `thaw run` does it.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { readJobText } from '../arguments/options.ts';
import { sayFetching } from '../view/download-progress.ts';
import { saidIfSlow } from '../view/said-if-slow.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

/**
 * Prepares the job. `job`: as the user wrote it; places in messages begin with it. Throws a ThawError that says what is
 * wrong, and where.
 */
export async function prepareFile(
  world: World,
  job: string,
  options: Pick<PrepareOptions, 'overrides' | 'keepsDigests' | 'set'> = {},
): Promise<PreparedJob> {
  const file = path.resolve(world.cwd, job);
  const jobText = await readJobText(file);
  return saidIfSlow(world, 'reading the model and the data', () =>
    prepareJob({
      jobText,
      fileName: job,
      baseDir: path.dirname(file),
      cacheDirectory: world.cacheDirectory,
      s3: world.s3,
      hub: world.hub,
      fetching: sayFetching(world),
      cutting: (how) => void writeText(world.stderr, `cutting ${how}\n`),
      ...options,
    }),
  );
}

/**
 * Throws NotSupported for data of a server or bucket. `purpose` ends the sentence "expected files of this machine,
 * which is where".
 */
export function requireLocalData(job: string, { remote, dataRoot }: PreparedJob, purpose: string): void {
  if (!remote) return;
  const expected = `expected files of this machine, which is where ${purpose}`;
  throw new ThawError('NotSupported', `${job}: spec.data.source: found ${dataRoot}; ${expected}`);
}
