// Lists the local files that a job reads, so that a command can keep its outputs away from them.

import path from 'node:path';
import { type JobSource, uncheckedFileSources } from '@thaw/cluster/job-sources.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { InputLedger } from '@thaw/datasets/formats/accounting/input-ledger.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { sourcePaths } from '../cluster/workspace/source-files.ts';

export interface JobFiles {
  /** One job, or the variants of a sweep. */
  readonly jobs: readonly Pick<ParsedJob, 'job'>[];
  /** The job file, and other inputs that the command line names. */
  readonly files: readonly string[];
  readonly baseDirectory: string;
}

export function jobFiles({ cwd }: World, parsed: ParsedJob, file: string): JobFiles {
  return { jobs: [parsed], files: [file], baseDirectory: path.dirname(path.resolve(cwd, file)) };
}

/** The files and folders that the command line and the jobs name. */
export function namedInputs({ jobs, files, baseDirectory }: JobFiles): string[] {
  return [...files, ...jobs.flatMap(uncheckedFileSources).map(({ location }) => path.resolve(baseDirectory, location))];
}

/** The files that the sources contain or refer to: weights, samples, tables and annotations. */
export async function listedInputs({ jobs, baseDirectory }: JobFiles, cacheDirectory: string): Promise<string[]> {
  const listings = new Map<string, readonly string[]>();
  for (const { job } of jobs) {
    const { columns, encoding, ignore } = job.spec.data;
    for (const source of uncheckedFileSources({ job })) {
      const key = JSON.stringify([source, columns, encoding, ignore]);
      if (listings.has(key)) continue;
      const options = { baseDirectory, cacheDirectory, ...readOptionsOf({ job }, source), mayMiss: true };
      const { paths } = await sourcePaths(source, options).catch((thrown: unknown) => {
        // Preparing the job reports an invalid source with its line, before anything is written.
        if (thrown instanceof ThawError) return { paths: [] };
        throw thrown;
      });
      listings.set(key, [...paths, ...options.ledger.usedFiles]);
    }
  }
  return [...listings.values()].flat();
}

/** The settings with which a job reads one of its sources. */
export function readOptionsOf({ job }: Pick<ParsedJob, 'job'>, { field }: JobSource) {
  const { data, task } = job.spec;
  return {
    columns: data.columns,
    encoding: data.encoding,
    of: modalityOf(task),
    // The previous task, which `retention` monitors, is always a classification task.
    labels: field[1] === 'retention' ? ('classes' as const) : objectiveOf(task).labels,
    ledger: new InputLedger({ ignore: data.ignore, skipsRows: true }),
  };
}
