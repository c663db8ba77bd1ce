// Finds the run of a job file. A job may have several runs in sibling folders, such as out/films and out/films-2.

import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { isRunAlive, readJobMarker } from '@thaw/coordinator/output/output-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';

interface RunOfJob {
  readonly out: string;
  readonly isUnderWay: boolean;
  /** Start of the run, as Unix time in milliseconds. */
  readonly begunAt: number;
}

/**
 * Returns the output folder of the job's active run, or else of its newest run. `configuredFolder` is the job's configured folder:
 * it is preferred among active runs, and returned if there is no run.
 */
export async function runOfJob(configuredFolder: string, name: string): Promise<string> {
  const parent = path.dirname(configuredFolder);
  const folders = await readdir(parent).catch(() => []);
  const found = await Promise.all(
    folders
      .map((folder) => path.join(parent, folder))
      .map((out) => readRunOf(out, out === configuredFolder ? null : name)),
  );
  const runs = found.filter((run) => run !== null).toSorted((a, b) => b.begunAt - a.begunAt);
  const active = runs.filter((run) => run.isUnderWay);
  const chosen = active.find(({ out }) => out === configuredFolder) ?? active[0] ?? runs[0];
  return chosen?.out ?? configuredFolder;
}

/** Returns the run in a folder, or null if it is missing or unreadable. A null `name` matches any job. */
async function readRunOf(out: string, name: string | null): Promise<RunOfJob | null> {
  const { jobMark, givenJob } = resultFiles(out);
  const mark = await readJobMarker(jobMark).catch(() => null);
  if (!mark || (name !== null && mark.name !== name)) return null;
  // A sweep has no stored job, so use its marker, which is written when it starts and again when it ends.
  const { birthtimeMs: begunAt } = await stat(givenJob).catch(() => stat(jobMark));
  return { out, isUnderWay: isRunAlive(mark), begunAt };
}
