// Finds the base folder for a stopped run's relative paths. The project may have been moved together with the run.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { uncheckedFileSources } from '@thaw/cluster/job-sources.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { JobText } from '@thaw/results/output-folder/saved-job.ts';

/** Returns the base folder of the run whose output folder is now at `out`. */
export function jobFolder({ jobText, fileName, set, baseDir }: JobText, out: string): string {
  const locations = uncheckedFileSources(parseJobFile(jobText, fileName, set)).map(({ location }) => location);
  return folderWith(locations, { baseDir, out });
}

interface RunLocation {
  /** The base folder when the run started. */
  readonly baseDir: string;
  readonly out: string;
}

/**
 * Returns the original base folder or, if it has more of the files, the nearest ancestor of the output folder that has
 * the most. Digests verify later that the files are unchanged.
 */
export function folderWith(locations: readonly string[], { baseDir, out }: RunLocation): string {
  const filesIn = (folder: string): number => locations.filter((one) => existsSync(path.resolve(folder, one))).length;
  let best = baseDir;
  for (let folder = path.dirname(out); folder !== path.dirname(folder); folder = path.dirname(folder))
    if (filesIn(folder) > filesIn(best)) best = folder;
  return best;
}

/** Adds advice for a moved model or dataset to a SourceNotFound error. */
export function withMovedHint(thrown: unknown, out: string): unknown {
  if (!(thrown instanceof ThawError) || thrown.code !== 'SourceNotFound') return thrown;
  const remedy = `if it was moved, update the path in the job file and run \`thaw run JOB --resume ${shellWord(out)}\``;
  return new ThawError(thrown.code, `${thrown.message}; ${remedy}`, { cause: thrown });
}
