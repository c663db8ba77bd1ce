// Checks the output folder of a new local run or sweep, before its model and dataset are prepared.

import path from 'node:path';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { runsOf } from '@thaw/coordinator/repeat/conclude-run.ts';
import { runsToRemove } from '@thaw/job/run-names.ts';
import { refuseForeign, replacedPaths } from '@thaw/results/output-folder/claim-folder.ts';
import { requireWritableFolder } from '@thaw/terminal/command/local-paths.ts';
import { protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { type JobFiles, listedInputs, namedInputs } from './job-inputs.ts';

const option = '--out';

/** Checks that a run can claim the folder without deleting these inputs. Throws OutputConflict or StorageFailed. */
export async function requireOutputFolder(world: World, out: string, inputs: readonly string[]): Promise<void> {
  await requireWritableFolder(out, 'preparing the output folder');
  await refuseForeign(out);
  await protectInputs(world, { option, deletes: replacedPaths(out) }, inputs);
}

/** The same for all files of a job. */
export async function requireRunDestination(world: World, out: string, given: JobFiles): Promise<void> {
  await requireOutputFolder(world, out, namedInputs(given));
  await protectInputs(world, { option, deletes: replacedPaths(out) }, () => listedInputs(given, world.cacheDirectory));
}

interface NextRun {
  /** The symlink to the served run. */
  readonly link: string;
  readonly out: string;
  readonly keep: number;
}

/** Throws OutputConflict if a recurring job reads one of the old runs that it removes when it ends. */
export async function protectFromPruning(world: World, { link, out, keep }: NextRun, given: JobFiles): Promise<void> {
  const pruned = runsToRemove([...(await runsOf(link)), path.basename(out)], keep, null);
  const deletes = pruned.map((run) => path.join(path.dirname(link), run));
  await protectInputs(world, { option, deletes }, async () => {
    const inputs = [...namedInputs(given), ...(await listedInputs(given, world.cacheDirectory))];
    // A job may continue from its served model, which each run is meant to replace.
    return inputs.filter((file) => file !== link && !isBelow(path.join(link, 'model'), file));
  });
}

function isBelow(folder: string, location: string): boolean {
  return !escapesFolder(path.relative(folder, location));
}
