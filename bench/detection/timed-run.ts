// Runs an example with one trainer and returns its CPU time.

import assert from 'node:assert/strict';
import path from 'node:path';
import { repositoryRoot } from '../../services/setup/locations.mjs';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { runThaw } from '../../test/support/thaw-process.ts';

/** Writes the output to the subfolder `one`. It uses a fresh cache, because cached features would hide CPU time. */
export async function timedRun(example: string, folder: string) {
  const job = path.join(repositoryRoot, 'examples', `${example}.yaml`);
  const options = { cwd: folder, env: { THAW_CACHE: await ownCache(path.join(folder, 'cache')) } };
  // bash counts the time of all processes that the command has waited for.
  const through = ['bash', '-c', 'TIMEFORMAT="%U %S"; time "$@"', 'time'];
  const ended = await runThaw(['run', job, '--trainers', '1', '--out', 'one'], { ...options, through });
  assert.equal(ended.status, 0, ended.said);
  const [user = 0, system = 0] = (ended.stderr.trim().split('\n').at(-1) ?? '').split(' ').map(Number);
  const report = await reportIn(path.join(folder, 'one'));
  return { job, options, report, test: report.test as unknown as Record<string, number>, seconds: user + system };
}
