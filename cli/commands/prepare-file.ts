// Loads a job file with its model and dataset, with the same validation as `thaw run`.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { type FieldOptions, fieldOverrides, readJobText } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { announceIfSlow } from '../view/announce-if-slow.ts';

/**
 * Prepares the job. `job` is the path as typed, which error locations use; with `jobText`, the file need not exist yet.
 * Throws ThawError for an invalid job.
 */
export async function prepareFile(
  world: World,
  job: string,
  options: Partial<Pick<PrepareOptions, 'overrides' | 'keepsDigests' | 'set' | 'jobText' | 'indexed'>> = {},
): Promise<PreparedJob> {
  const file = path.resolve(world.cwd, job);
  const jobText = options.jobText ?? (await readJobText(file));
  return announceIfSlow(world, 'reading the model and the data', () =>
    prepareJob({
      jobText,
      fileName: job,
      baseDir: path.dirname(file),
      cacheDirectory: world.cacheDirectory,
      s3: world.s3,
      hub: world.hub,
      fetching: downloadReporter(world),
      cutting: (how) => void writeText(world.stderr, `tokenizing ${how}\n`),
      ...options,
    }),
  );
}

/** Throws NotSupported for a remote dataset. `purpose` completes "expected local files, because … on this machine". */
export function requireLocalData(job: string, { remote, dataRoot }: PreparedJob, purpose: string): void {
  if (!remote) return;
  const expected = `expected local files, because ${purpose} on this machine`;
  throw new ThawError('NotSupported', `${job}: spec.data.source: found ${dataRoot}; ${expected}`);
}

/** Reads and parses a job file with the command's overrides, without opening its model or dataset. */
export async function parseFile({ cwd }: World, job: string, options: FieldOptions): Promise<ParsedJob> {
  return parseJobFile(await readJobText(path.resolve(cwd, job)), job, fieldOverrides(options));
}
