// Installs npm packages on first use, for tests and scripts whose dependencies are too large for every `npm ci`.

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { withLock } from '../../packages/setup/lock.mjs';
import { run } from '../../packages/setup/run.mjs';

/** Returns a `node_modules` folder with these packages, given as `name@version`. List peer dependencies too. */
export async function installedPackages(packages: readonly string[]): Promise<string> {
  const parent = path.join(repositoryRoot, '.cache', 'npm');
  const folder = path.join(parent, createHash('sha256').update(packages.join()).digest('hex').slice(0, 16));
  await withLock(parent, async () => {
    if (existsSync(folder)) return;
    const part = `${folder}.part`;
    await rm(part, { recursive: true, force: true });
    const flags = ['--ignore-scripts', '--legacy-peer-deps', '--prefer-offline', '--no-audit', '--no-fund'];
    // With --prefix, npm would ignore its global configuration, which may name the registry and its certificates.
    await mkdir(part);
    await writeFile(path.join(part, 'package.json'), '{}');
    await run('npm', ['install', ...flags, ...packages], { cwd: part });
    await rename(part, folder);
  });
  return path.join(folder, 'node_modules');
}
