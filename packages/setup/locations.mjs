// Installation paths, shared by setup, the CLI, `thaw doctor` and tests. Reads the given environment.

import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { cacheDirectory } from './cache-folder.mjs';
import { usableGpus } from './gpus.mjs';
import { ffmpeg, natsServer, tensorflow, tensorflowGpu } from './pins.mjs';

export { cacheDirectory };

export const repositoryRoot = path.resolve(fileURLToPath(new URL('../..', import.meta.url)));

/** Whether this is a checkout: an installed package comes without package-lock.json. */
export const isCheckout = existsSync(path.join(repositoryRoot, 'package-lock.json'));

/** Records which npm packages are installed, because package-lock.json may be newer. */
export const packagesStamp = path.join(repositoryRoot, 'node_modules', '.thaw-set-up.json');

export function platformName() {
  return `${process.platform}-${process.arch}`;
}

/**
 * Selects the GPU or CPU build of TensorFlow: by THAW_TENSORFLOW_GPU, otherwise the installed one. The GPU driver is
 * queried only if neither is installed, because the query is slow.
 * @param {NodeJS.ProcessEnv} env
 */
export function chosenTensorflow(env) {
  if (env.THAW_TENSORFLOW_GPU === '1') return tensorflowGpu;
  if (env.THAW_TENSORFLOW_GPU === '0') return tensorflow;
  const built = [tensorflowGpu, tensorflow].find((pin) => existsSync(directoryOf(pin, env)));
  if (built) return built;
  const isServed = platformName() in tensorflowGpu.wheels && usableGpus(env).length > 0;
  return isServed ? tensorflowGpu : tensorflow;
}

/**
 * Folder of the chosen engine, which may not exist yet. It has tensorflow/ and nvidia/, as the wheels do.
 * @param {NodeJS.ProcessEnv} env
 */
export function engineDirectory(env) {
  return directoryOf(chosenTensorflow(env), env);
}

/** @param {typeof tensorflow} pin @param {NodeJS.ProcessEnv} env */
function directoryOf(pin, env) {
  const name = [pin.package, pin.version, pin.variant].filter(Boolean).join('-');
  return path.join(cacheDirectory(env), 'engine', `${name}_${platformName()}`);
}

/** Returns the downloaded TensorFlow library, or null. @param {NodeJS.ProcessEnv} env */
export function fetchedLibrary(env) {
  const preferred = env.THAW_TENSORFLOW_GPU === '0' ? [tensorflow] : [tensorflowGpu, tensorflow];
  const files = preferred.map((pin) => path.join(directoryOf(pin, env), 'tensorflow', 'libtensorflow_cc.so.2'));
  return files.find((file) => existsSync(file)) ?? null;
}

/** The ffmpeg program in the cache folder, which may not exist yet. @param {NodeJS.ProcessEnv} env */
export function cachedFfmpeg(env) {
  return path.join(cacheDirectory(env), 'ffmpeg', `${ffmpeg.program}_${platformName()}`, 'ffmpeg');
}

/** @param {NodeJS.ProcessEnv} env */
export function cachedNatsServer(env) {
  return path.join(cacheDirectory(env), 'nats-server', `${natsServer.version}_${platformName()}`, 'nats-server');
}

/**
 * The nats-server to start: the one on PATH when it is new enough, else the one that setup downloaded, else null.
 * @param {NodeJS.ProcessEnv} env
 */
export function natsServerPath(env) {
  for (const directory of (env.PATH ?? '').split(path.delimiter)) {
    const file = path.join(directory, 'nats-server');
    if (directory !== '' && existsSync(file) && isNewEnough(natsServerVersion(file))) return file;
  }
  const cached = cachedNatsServer(env);
  return existsSync(cached) ? cached : null;
}

/** Returns a nats-server's version, such as "2.10.4", or null if unknown. @param {string} file */
export function natsServerVersion(file) {
  try {
    const options = { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'], timeout: 20_000, killSignal: 'SIGKILL' };
    const output = execFileSync(file, ['--version'], options);
    return /v(\d+\.\d+\.\d+)/.exec(output)?.[1] ?? null;
  } catch {
    return null;
  }
}

/** @param {string | null} version */
function isNewEnough(version) {
  if (!version) return false;
  const numbers = version.split('.').map(Number);
  const differing = natsServer.oldest.findIndex((oldest, i) => numbers[i] !== oldest);
  return differing === -1 || Number(numbers[differing]) > Number(natsServer.oldest[differing]);
}
