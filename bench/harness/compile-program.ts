// Precompiles a benchmark member as setup precompiles the trainers, because code transpiled at startup runs slower.

import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { compileModules } from '../../scripts/compile-modules.mjs';

/** Returns the entry file. Its worker threads start from a file next to it. */
export async function compileProgram(source: URL): Promise<string> {
  const file = fileURLToPath(source);
  const outdir = path.join('.cache', 'benchmarks');
  await compileModules([file], outdir);
  return path.join(repositoryRoot, outdir, `${path.basename(file, '.ts')}.mjs`);
}
