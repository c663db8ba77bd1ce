// Downloads the TensorFlow engine into the cache folder: the C library from a pinned PyPI wheel, plus NVIDIA's
// libraries for GPUs.

import { readFileSync, statSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { chosenTensorflow, engineDirectory, platformName } from './locations.mjs';
import { unpackNotices } from './notices.mjs';
import { cudaLibraries, tensorflowGpu } from './pins.mjs';
import { fetchWheel, unpack } from './wheel.mjs';

/** Whether this process has loaded musl, regardless of which other C libraries are installed. */
export function hasMusl(maps = mapsOfProcess()) {
  return /\/ld-musl-[^/]*\.so/.test(maps);
}

function mapsOfProcess() {
  try {
    return readFileSync('/proc/self/maps', 'utf8');
  } catch {
    return ''; // not Linux
  }
}

/**
 * Explains why this machine must use the wasm engine, or returns null if it supports TensorFlow.
 * @param {NodeJS.ProcessEnv} env
 */
export function engineUnavailableReason(env) {
  if (env.THAW_WITHOUT_TENSORFLOW === '1') return 'THAW_WITHOUT_TENSORFLOW is 1';
  if (hasMusl()) return 'TensorFlow needs glibc, but this system uses musl (like Alpine); Debian images have glibc';
  const { package: name, version, wheels } = chosenTensorflow(env);
  const platforms = Object.keys(wheels);
  if (platforms.includes(platformName())) return null;
  return `there is no ${name} ${version} wheel for ${platformName()}; there is one for ${platforms.join(', ')}`;
}

/** Whether the libraries exist and have their pinned sizes. @param {NodeJS.ProcessEnv} env */
export function isEngineInstalled(env) {
  const directory = engineDirectory(env);
  const libraries = Object.entries(chosenTensorflow(env).wheels[platformName()]?.libraryBytes ?? {});
  const areWhole = libraries.every(([name, bytes]) => sizeOf(path.join(directory, 'tensorflow', name)) === bytes);
  return areWhole && libraries.length > 0;
}

/** Length of a file; 0 where there is no such file. @param {string} file */
function sizeOf(file) {
  try {
    return statSync(file).size;
  } catch {
    return 0;
  }
}

/** @param {NodeJS.ProcessEnv} env */
export async function fetchEngine(env) {
  const [pin, target] = [chosenTensorflow(env), engineDirectory(env)];
  const work = `${target}.part`;
  await rm(work, { recursive: true, force: true });
  await mkdir(work, { recursive: true });
  const libraries = Object.keys(pin.wheels[platformName()].libraryBytes).map((name) => `tensorflow/${name}`);
  await unpackWheel(pin, work, libraries);
  // TensorFlow's RUNPATH expects the libraries in nvidia/, next to its own folder.
  if (pin === tensorflowGpu) for (const cuda of cudaLibraries) await unpackWheel(cuda, work, ['nvidia/']);
  await rm(target, { recursive: true, force: true });
  await rename(work, target);
}

/**
 * Downloads a wheel and unpacks its notices and the files whose names start with one of `members`.
 * @param {Parameters<typeof fetchWheel>[0]} pin @param {string} target @param {string[]} members
 */
export async function unpackWheel(pin, target, members) {
  const download = path.join(target, 'wheel');
  const wheel = await fetchWheel(pin, download);
  await unpack(wheel, target, members);
  await unpackNotices(pin, wheel, target);
  await rm(download, { recursive: true });
}
