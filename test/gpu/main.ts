// `npm run null-gpu -- ARGS` runs `./thaw ARGS` under the null driver and prints the driver's counters. The cache and
// the output of `run` contain only zeros, so they are written to a temporary folder and removed.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { nullGpu } from './null-gpu.ts';

const args = process.argv.slice(2);
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-'));
process.on('SIGINT', () => {}); // Thaw gets the signal too; the folder is removed once it has stopped
try {
  const gpu = await nullGpu(folder);
  const out = args[0] === 'run' ? ['--out', path.join(folder, 'out')] : [];
  const options = { cwd: process.env.INIT_CWD, env: { ...process.env, ...gpu.env }, stdio: 'inherit' } as const;
  const [status] = await once(spawn(path.join(repositoryRoot, 'thaw'), [...args, ...out], options), 'exit');
  const { counters, problems } = await gpu.observed();
  const shown = Object.entries(counters).filter(([name]) => !name.startsWith('other '));
  if (shown.length > 0) console.table(Object.fromEntries(shown.sort()));
  for (const problem of problems) console.error(`null driver: ${problem.split('\n')[0]}`);
  process.exitCode = problems.length > 0 ? 1 : (status ?? 1);
} finally {
  await rm(folder, { recursive: true, force: true });
}
