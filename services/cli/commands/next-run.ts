// Chooses the output folder for the next local run of a recurring job: a new folder next to the symlink that points to
// the served run.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isRunAlive, readJobMarker } from '@thaw/coordinator/output/output-folder.ts';
import { runsOf } from '@thaw/coordinator/repeat/conclude-run.ts';
import { runName } from '@thaw/job/run-names.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';

/**
 * Returns an unused folder name with a timestamp. `link` is the job's configured output folder. Throws OutputConflict
 * while another run of the job is active.
 */
export async function nextRunFolder(world: World, link: string, now: number): Promise<string> {
  const runs = (await runsOf(link)).map((run) => path.join(path.dirname(link), run));
  for (const out of [link, ...runs]) {
    const mark = await readJobMarker(resultFiles(out).jobMark);
    if (!mark || !isRunAlive(mark)) continue;
    const remedy = `wait for it, or stop it with \`${world.command} cancel ${typedPath(world, out)}\``;
    throw new ThawError('OutputConflict', `${shownPath(world, out)} is still running (process ${mark.pid}); ${remedy}`);
  }
  let at = now;
  while (existsSync(runName(link, at))) at += 1000;
  return runName(link, at);
}

export async function newestRunFolder(link: string): Promise<string> {
  const newest = (await runsOf(link)).sort().at(-1);
  return newest === undefined ? link : path.join(path.dirname(link), newest);
}
