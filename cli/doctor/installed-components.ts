// Checks the components that setup installs or needs. The checks are independent, so one failure does not hide another.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ffmpegVersion, installedFfmpeg } from '@thaw/common/environment/ffmpeg-program.ts';
import { isCheckout, natsServerPath, natsServerVersion, repositoryRoot } from '../../packages/setup/locations.mjs';
import { checkNode } from '../../packages/setup/node-version.mjs';
import { natsServer } from '../../packages/setup/pins.mjs';
import { packagesAreInstalled } from '../../packages/setup/set-up.mjs';
import { setUpTools, toolVersion } from '../../packages/setup/tools.mjs';
import { type Check, fetchAdvice, reasonOf, setUpAdvice } from './check.ts';

export function checkNodeVersion(version: string): Check {
  const part = 'Node';
  try {
    checkNode(version);
    return { part, state: 'ok', found: `${version} (needed: 20.19 or newer)` };
  } catch (thrown) {
    return { part, state: 'missing', found: reasonOf(thrown), advice: 'install a supported version, then run ./thaw' };
  }
}

export async function checkPackages(): Promise<Check> {
  const part = 'npm packages';
  const list = path.join(repositoryRoot, 'node_modules', '.package-lock.json');
  const text = await readFile(list, 'utf8').catch(() => '{}');
  const count = Object.keys((JSON.parse(text) as { packages?: object }).packages ?? {}).length;
  if (packagesAreInstalled()) return { part, state: 'ok', found: `${count} packages, matching package-lock.json` };
  const found = `${count} packages, which do not match package-lock.json or this version of Node`;
  return { part, state: 'missing', found, advice: setUpAdvice };
}

/** Checks sharp, the image decoder. */
export async function checkSharp(): Promise<Check> {
  const part = 'sharp';
  try {
    const { versions } = (await import('sharp')).default;
    return { part, state: 'ok', found: `${versions.sharp ?? 'no version'}, libvips ${versions.vips}` };
  } catch (thrown) {
    const advice = 'remove node_modules and run ./thaw again on the target platform';
    return { part, state: 'missing', found: `does not load: ${reasonOf(thrown)}`, advice };
  }
}

export function checkNatsServer(env: NodeJS.ProcessEnv): Check {
  const part = 'nats-server';
  const needed = `needed: ${natsServer.oldest.join('.')} or newer`;
  const file = natsServerPath(env);
  if (file === null) return { part, state: 'note', found: `not downloaded yet (${needed})`, advice: fetchAdvice };
  const version = natsServerVersion(file);
  if (version !== null) return { part, state: 'ok', found: `${version} in ${file} (${needed})` };
  return { part, state: 'missing', found: `${file} does not run`, advice: `remove it: ${fetchAdvice} again` };
}

/** Checks ffmpeg, which only videos and HEIC photos need. */
export function checkFfmpeg(env: NodeJS.ProcessEnv): Check {
  const part = 'ffmpeg';
  const file = installedFfmpeg(env);
  if (file !== null) return { part, state: 'ok', found: `${ffmpegVersion} in ${file}` };
  return { part, state: 'note', found: 'not downloaded yet (for jobs with videos)', advice: fetchAdvice };
}

/** Checks the tools that setup uses. If `isSetUp`, everything is already installed and the tools are optional. */
export async function checkTools(env: NodeJS.ProcessEnv, isSetUp: boolean): Promise<Check[]> {
  const checks: Check[] = [];
  for (const tool of setUpTools.filter(({ name }) => isCheckout || name !== 'npm')) {
    const version = await toolVersion(tool, env);
    const purpose = `for setup: ${tool.purpose}`;
    checks.push(
      version === null
        ? { part: tool.name, state: isSetUp ? 'note' : 'missing', found: `not found (${purpose})`, advice: tool.advice }
        : { part: tool.name, state: 'ok', found: `${shortened(version)} (${purpose})` },
    );
  }
  return checks;
}

/** Strips the path from a version: `pip 23.2.1 from /long/path` becomes `pip 23.2.1`. */
function shortened(version: string): string {
  return version.replace(/ from \/.*$/, '');
}
