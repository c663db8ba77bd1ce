// Keeps the licenses and notices of the engine's wheels, which container images must include. Each package has a folder
// in the engine's `licenses/`.

import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { chosenTensorflow, engineDirectory } from './locations.mjs';
import { cudaLibraries, tensorflowGpu } from './pins.mjs';
import { fetchWheel, unpack } from './wheel.mjs';

/** @typedef {Parameters<typeof fetchWheel>[0]} Pin */

/**
 * Returns the folder of the installed engine's notices. The wheels of an engine that was installed without them are
 * downloaded again, one at a time, and the libraries stay untouched.
 * @param {NodeJS.ProcessEnv} env
 */
export async function engineNotices(env) {
  const [tensorflow, engine] = [chosenTensorflow(env), engineDirectory(env)];
  for (const pin of [tensorflow, ...(tensorflow === tensorflowGpu ? cudaLibraries : [])]) {
    if (existsSync(path.join(engine, 'licenses', pin.package))) continue;
    await mkdir(engine, { recursive: true });
    const download = await mkdtemp(path.join(engine, 'wheel-'));
    try {
      await unpackNotices(pin, await fetchWheel(pin, download), engine);
    } finally {
      await rm(download, { recursive: true, force: true });
    }
  }
  return path.join(engine, 'licenses');
}

/**
 * The package's folder is complete or absent.
 * @param {Pin} pin @param {string} wheel @param {string} engine
 */
export async function unpackNotices(pin, wheel, engine) {
  // Wheels have their license at the top of this folder or in `licenses/`, depending on their age.
  const metadata = `${pin.package.replaceAll('-', '_')}-${pin.version}.dist-info`;
  const members = ['License', 'LICENSE', 'licenses/', 'METADATA'].map((name) => `${metadata}/${name}`);
  const [unfinished, target] = [`${wheel}.notices`, path.join(engine, 'licenses', pin.package)];
  await unpack(wheel, unfinished, [...members, 'tensorflow/THIRD_PARTY_NOTICES.txt']);
  await mkdir(path.dirname(target), { recursive: true });
  await rename(unfinished, target).catch((error) => {
    if (!existsSync(target)) throw error; // another build may have been faster
  });
}
