// Caches tar indexes, so that each tar's headers are read only once: there may be a million, scattered over a disk or a
// network. The cache has one file per dataset, with one line per tar.

import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { KeyedFile } from '@thaw/common/data/keyed-file.ts';
import { namedGroup } from './tar-groups.ts';
import type { OpenTar } from './tar-members.ts';
import { readTarSamples, type TarOptions, type TarSamples } from './tar-samples.ts';

/** Cache subfolder for tar indexes. */
export const tarFolder = 'tars';

/** Version of the cached index format. */
const version = 5;
const stampDigits = 32;

export interface TarSource {
  /** The tar's file stamp; null if the tar changed too recently for the stamp to be reliable. */
  readonly stamp: string | null;
  /** Opens the tar for the duration of `work`. */
  use<T>(work: (tar: OpenTar) => Promise<T>): Promise<T>;
}

interface CacheOptions {
  /** Folder or URL of the dataset. */
  readonly root: string;
  /** If absent, nothing is cached. */
  readonly cacheDirectory: string | undefined;
}

/** Returns a function that indexes a tar or returns its cached index. That function throws DataInvalid. */
export function tarReader(
  options: TarOptions,
  { root, cacheDirectory }: CacheOptions,
): (tar: TarSource) => Promise<TarSamples> {
  const index = (tar: OpenTar) => readTarSamples(tar, options);
  if (cacheDirectory === undefined) return ({ use }) => use(index);
  const { of, columns, hasLabels, without = [], encoding } = options;
  const settings = [[...of.extensions], columns, hasLabels, without, namedGroup(options), encoding];
  const source = JSON.stringify([version, root, ...settings]);
  const name = `${path.posix.basename(root)}-${digestOf(source).slice(-12)}`;
  const indexes = new KeyedFile<TarSamples>(path.join(cacheDirectory, tarFolder, name));
  return async ({ stamp, use }) => {
    if (stamp === null) return use(index);
    const key = digestOf(stamp).slice(-stampDigits);
    const cached = indexes.get(key);
    if (cached) return cached;
    const samples = await use(index);
    indexes.set(key, samples);
    return samples;
  };
}

/**
 * How many tars are indexed at once, and how many bytes are read ahead. On a disk, a few kilobytes cost as much as a few
 * bytes. A request's latency exceeds the time to transfer a few hundred kilobytes.
 */
export const tarAccess = {
  local: { concurrency: 8, steps: { long: 2 ** 16, short: 2 ** 12 } },
  remote: { concurrency: 32, steps: { long: 2 ** 18, short: 2 ** 14 } },
} as const;
