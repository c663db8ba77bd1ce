// Resolves the argument of `thaw run` to a job: a job file, a file generated for a dataset, or the job of an earlier
// run.

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { headOf } from '@thaw/datasets/formats/records/read-text.ts';
import { namesTars } from '@thaw/datasets/formats/tars/tar-names.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { type InitOptions, initJob, isAddress } from './init.ts';
import { parseFile } from './prepare-file.ts';
import { type ChosenJob, resumedJob } from './resumed-job.ts';
import type { RunOptions } from './run-options.ts';

/**
 * Returns the given job file, or generates one for a folder or table. `use` ends the message about a generated file.
 */
export async function jobFileFor(
  world: World,
  given: string,
  { use = 'running it', ...options }: InitOptions & { readonly use?: string } = {},
): Promise<string> {
  const location = path.resolve(world.cwd, given);
  if (!isAddress(given) && !(await isDataset(location))) {
    await requireTask(location, given, options);
    return given;
  }
  const { file, guessed } = await initJob(world, given, options);
  const shown = shownPath(world, file);
  await requireTask(file, shown, options);
  writeText(world.stderr, `${guessed ? 'wrote' : 'found'} ${plainText(shown)}, ${use}\n`);
  return shown;
}

/** Whether a path is a dataset. A job can be written in JSON or have any extension, so the content decides then. */
async function isDataset(location: string): Promise<boolean> {
  const found = await stat(location).catch(() => null);
  if (found?.isDirectory() || namesTars(location)) return true;
  if (!found?.isFile()) return false;
  if (/\.(csv|tsv|jsonl|ndjson|parquet|conll)$/i.test(location)) return true;
  if (!/\.(json|txt)$/i.test(location)) return false;
  const head = String(await headOf(location));
  return /^\s*\[/.test(head) || !/(^|["{])(apiVersion|spec|task|model)"?\s*:/m.test(head);
}

/** Throws JobInvalid if --task contradicts an existing job file, whose model may not suit another task. */
async function requireTask(file: string, shown: string, { task }: InitOptions): Promise<void> {
  if (task === undefined) return;
  const found = parseJobFile(await readJobText(file), shown).job.spec.task;
  if (found === task) return;
  const remedy = 'edit the file, or remove it and pass the dataset to create a new one';
  throw new ThawError('JobInvalid', `${shown}: found task: ${found}, but --task ${task}; ${remedy}`);
}

/**
 * Reads the job. `file` is the path as typed, or null with --resume. Throws OutputConflict if there is no run to
 * resume.
 */
export async function chosenJob(world: World, file: string | null, options: RunOptions): Promise<ChosenJob> {
  if (file === null || options.resume !== undefined) return resumedJob(world, file, options);
  return { file, inherited: [], parsed: await parseFile(world, file, options) };
}

/** Whether the job file sets trainers.replicas explicitly. */
export function hasExplicitReplicas({ given }: ParsedJob): boolean {
  const { spec } = given as { readonly spec?: { readonly trainers?: { readonly replicas?: unknown } } };
  return spec?.trainers?.replicas !== undefined;
}
