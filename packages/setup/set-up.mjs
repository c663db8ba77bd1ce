// Sets a checkout up: installs its npm packages, and compiles its programs.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { packagesStamp, repositoryRoot } from './locations.mjs';
import { withLock } from './lock.mjs';
import { compilePrograms, programsAreCompiled } from './programs.mjs';
import { announceIfSlow, run, timed } from './run.mjs';

/**
 * Identifies the required contents of node_modules; a change triggers a reinstall. It does not depend on the Node.js
 * version, because the native addons use Node-API.
 */
function packagesKey() {
  const lock = readFileSync(path.join(repositoryRoot, 'package-lock.json'));
  return createHash('sha256').update(lock).digest('hex');
}

export function packagesAreInstalled() {
  if (!existsSync(packagesStamp)) return false;
  try {
    return JSON.parse(readFileSync(packagesStamp, 'utf8')).packages === packagesKey();
  } catch {
    return false;
  }
}

const lockDirectory = path.join(repositoryRoot, '.cache');

export async function setUpCheckout() {
  if (packagesAreInstalled() && programsAreCompiled()) return;
  await withLock(lockDirectory, async () => {
    if (!packagesAreInstalled()) await timed('npm packages', installPackages);
    if (!programsAreCompiled()) await announceIfSlow('compiling the programs (one-time step)', compilePrograms);
  });
}

/** Recompiles the programs if their sources changed. The packages must already be installed. */
export async function compileChangedPrograms() {
  if (programsAreCompiled()) return;
  await withLock(lockDirectory, async () => {
    if (!programsAreCompiled()) await compilePrograms();
  });
}

/** Installs the packages without their install scripts: none is needed. */
async function installPackages() {
  await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--no-progress'], {
    cwd: repositoryRoot,
    missing: 'npm was not found. It comes with Node.js (Debian: apt-get install npm)',
  });
  await rememberPackages();
}

/** Notes that the packages of package-lock.json are installed, after npm has installed them. */
export async function rememberPackages() {
  await writeFile(packagesStamp, JSON.stringify({ packages: packagesKey() }));
}
