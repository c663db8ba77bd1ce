// A second checkout of this repository, for benchmarks that compare with an earlier commit.

import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../services/setup/locations.mjs';

const execute = promisify(execFile);

export interface Checkout {
  readonly version: 'baseline' | 'current';
  readonly root: string;
}

/** The clone starts with this checkout's packages; its `thaw` reinstalls them if its lock file differs. */
export async function checkOut(commit: string, folder: string): Promise<Checkout> {
  const root = path.join(folder, 'baseline');
  await execute('git', ['clone', '--shared', '--no-checkout', repositoryRoot, root]);
  await execute('git', ['checkout', '--detach', commit], { cwd: root });
  await execute('cp', ['-a', path.join(repositoryRoot, 'node_modules'), root]);
  return { version: 'baseline', root };
}
