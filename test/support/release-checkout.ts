// Checks out an earlier commit of this repository. The checkout stays in the temporary folder, because the first call of
// its `thaw` script takes minutes to set it up.

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

/** Returns the folder of the checkout. */
export async function checkOutRelease(commit: string): Promise<string> {
  const checkout = path.join(tmpdir(), `thaw-release-${commit}`);
  if (existsSync(path.join(checkout, 'thaw'))) return checkout;
  await mkdir(checkout, { recursive: true });
  const script = 'git archive "$0" | tar -x -C "$1"';
  await promisify(execFile)('sh', ['-c', script, commit, checkout], { cwd: repositoryRoot });
  return checkout;
}
