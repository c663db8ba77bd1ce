// Finds the run that a job file stands for. A job may have run more than once, into folders beside each other, such as
// out/films and out/films-2.

import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { isUnderWay, readMark } from '@thaw/coordinator/output/output-folder.ts';

interface RunOfJob {
  readonly out: string;
  readonly isUnderWay: boolean;
  /** When the run began, in milliseconds since 1970. */
  readonly begunAt: number;
}

/**
 * The output folder of the job's run that is under way, else of its newest one. `own`: the folder that the job file
 * names, which comes first among runs under way, and is the answer where there is no run.
 */
export async function runOfJob(own: string, name: string): Promise<string> {
  const beside = path.dirname(own);
  const folders = await readdir(beside).catch(() => []);
  const found = await Promise.all(
    folders.map((folder) => path.join(beside, folder)).map((out) => readRunOf(out, out === own ? null : name)),
  );
  const runs = found.filter((run) => run !== null).toSorted((a, b) => b.begunAt - a.begunAt);
  const underWay = runs.filter((run) => run.isUnderWay);
  const chosen = underWay.find(({ out }) => out === own) ?? underWay[0] ?? runs[0];
  return chosen?.out ?? own;
}

/** The run in a folder; null where there is none, or one that cannot be read. `name`: null for a run of any job. */
async function readRunOf(out: string, name: string | null): Promise<RunOfJob | null> {
  const { jobMark, givenJob } = resultFiles(out);
  const mark = await readMark(jobMark).catch(() => null);
  if (!mark || (name !== null && mark.name !== name)) return null;
  // A sweep has no job of its own. Its mark is written when it begins, and again when it ends.
  const { birthtimeMs: begunAt } = await stat(givenJob).catch(() => stat(jobMark));
  return { out, isUnderWay: isUnderWay(mark), begunAt };
}
