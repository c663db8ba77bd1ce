// Caches tar indexes, so that each tar's headers are read only once: there may be a million, scattered over a disk or a
// network. The cache has one file per dataset, with one line per tar.

import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { LineCache } from '@thaw/common/data/line-cache.ts';
import type { OpenTar } from './tar-members.ts';
import { readTarSamples, type TarOptions, type TarSamples } from './tar-samples.ts';

/** Cache subfolder for tar indexes. */
export const tarFolder = 'tars';

/** Version of the cached index format. */
const version = 2;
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
export async function tarReader(
  options: TarOptions,
  { root, cacheDirectory }: CacheOptions,
): Promise<(tar: TarSource) => Promise<TarSamples>> {
  if (cacheDirectory === undefined) return ({ use }) => use((tar) => readTarSamples(tar, options));
  const { of, columns, hasLabels, without = [], dataRules } = options;
  const source = JSON.stringify([
    version,
    root,
    [...of.extensions],
    columns,
    hasLabels,
    without,
    isReadBy(4, dataRules),
  ]);
  const name = `${path.posix.basename(root)}-${digestOf(source).slice(-12)}`;
  const lines = new LineCache(path.join(cacheDirectory, tarFolder, name));
  const known = new Map((await lines.read()).map((line) => [line.slice(0, stampDigits), line]));
  return async ({ stamp, use }) => {
    const key = digestOf(stamp ?? '').slice(-stampDigits);
    const found = stamp === null ? null : samplesIn(known.get(key));
    if (found) return found;
    const samples = await use((tar) => readTarSamples(tar, options));
    if (stamp !== null) await lines.add(`${key} ${asciiJson(samples)}`);
    return samples;
  };
}

/** Parses a cache line; null if it is missing or truncated. */
function samplesIn(line: string | undefined): TarSamples | null {
  try {
    return line === undefined ? null : JSON.parse(line.slice(stampDigits + 1));
  } catch {
    return null;
  }
}

/** Serializes a value as ASCII-only JSON, because cache lines store one byte per character. */
function asciiJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
