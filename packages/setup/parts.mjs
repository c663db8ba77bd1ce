// Downloads TensorFlow, nats-server and ffmpeg into the cache folder on first use. Each component is installed
// atomically, so an interrupted setup resumes with the missing ones.

import { existsSync } from 'node:fs';
import { protectCacheDirectory } from './cache-folder.mjs';
import { engineUnavailableReason, fetchEngine, isEngineInstalled } from './engine.mjs';
import { fetchFfmpeg } from './ffmpeg.mjs';
import { cacheDirectory, cachedFfmpeg, chosenTensorflow, natsServerPath, natsServerVersion } from './locations.mjs';
import { withLock } from './lock.mjs';
import { fetchNatsServer } from './nats-server.mjs';

/**
 * @type {Record<string, {
 *   isThere(env: NodeJS.ProcessEnv): boolean,
 *   what(env: NodeJS.ProcessEnv): string,
 *   fetch(env: NodeJS.ProcessEnv): Promise<void>,
 * }>}
 */
const parts = {
  tensorflow: {
    isThere: (env) => engineUnavailableReason(env) !== null || isEngineInstalled(env),
    what: (env) => `TensorFlow (${chosenTensorflow(env).fetched})`,
    fetch: fetchEngine,
  },
  tensorflowGpu: {
    isThere: (env) => parts.tensorflow.isThere(withCuda(env)),
    what: (env) => `TensorFlow with CUDA (${chosenTensorflow(withCuda(env)).fetched})`,
    fetch: (env) => fetchEngine(withCuda(env)),
  },
  natsServer: {
    isThere(env) {
      const file = natsServerPath(env);
      return file !== null && natsServerVersion(file) !== null;
    },
    what: () => 'nats-server',
    fetch: fetchNatsServer,
  },
  ffmpeg: {
    isThere: (env) => existsSync(cachedFfmpeg(env)),
    what: () => 'ffmpeg (68 MB)',
    fetch: fetchFfmpeg,
  },
};

/** @param {NodeJS.ProcessEnv} env */
function withCuda(env) {
  return { ...env, THAW_TENSORFLOW_GPU: '1' };
}

/** @typedef {keyof typeof parts} PartName */

/**
 * Fetches those of `names` that are missing. Throws SetupError.
 * @param {readonly PartName[]} names
 * @param {NodeJS.ProcessEnv} env
 * @param {(what: string, work: () => Promise<void>) => Promise<void>} timed runs the work and reports progress
 */
export async function fetchMissing(names, env, timed) {
  const missing = () => names.map((name) => parts[name]).filter((part) => !part.isThere(env));
  if (missing().length === 0) return;
  await withLock(cacheDirectory(env), async () => {
    protectCacheDirectory(env);
    for (const part of missing()) await timed(part.what(env), () => part.fetch(env));
  });
}
