// Keeps what was found in tars, so that the headers of each are read once: there may be a million, all over a disk or
// behind a network. The cache folder has a file for each data set, with a line for each tar.

import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { KeptLines } from '@thaw/common/data/kept-lines.ts';
import type { OpenTar } from './tar-members.ts';
import { readTarSamples, type TarSamples, type TarWishes } from './tar-samples.ts';

/** Folder in the cache for these files. */
export const tarFolder = 'tars';

/** Changes when other things are kept of a tar. */
const version = 1;
const lookDigits = 32;

export interface TarPlace {
  /** Text that changes with the tar; null for one that may have changed just now. */
  readonly look: string | null;
  /** Runs `work` with the tar, which is open meanwhile. */
  use<T>(work: (tar: OpenTar) => Promise<T>): Promise<T>;
}

interface KeptIn {
  /** Folder or address of the data set. */
  readonly root: string;
  /** Where it is absent, nothing is kept. */
  readonly cacheDirectory: string | undefined;
}

/** Returns a function that finds the samples of a tar, or knows them. It throws DataInvalid. */
export async function tarReader(
  wishes: TarWishes,
  { root, cacheDirectory }: KeptIn,
): Promise<(place: TarPlace) => Promise<TarSamples>> {
  if (cacheDirectory === undefined) return ({ use }) => use((tar) => readTarSamples(tar, wishes));
  const { of, columns, hasLabels } = wishes;
  const source = JSON.stringify([version, root, [...of.extensions], columns, hasLabels]);
  const name = `${path.posix.basename(root)}-${digestOf(source).slice(-12)}`;
  const lines = new KeptLines(path.join(cacheDirectory, tarFolder, name));
  const known = new Map((await lines.read()).map((line) => [line.slice(0, lookDigits), line]));
  return async ({ look, use }) => {
    const key = digestOf(look ?? '').slice(-lookDigits);
    const found = look === null ? null : samplesIn(known.get(key));
    if (found) return found;
    const samples = await use((tar) => readTarSamples(tar, wishes));
    if (look !== null) await lines.add(`${key} ${asciiJson(samples)}`);
    return samples;
  };
}

/** What a line holds; null for none, and for one that was cut off. */
function samplesIn(line: string | undefined): TarSamples | null {
  try {
    return line === undefined ? null : JSON.parse(line.slice(lookDigits + 1));
  } catch {
    return null;
  }
}

/** The value as JSON in ASCII, because kept lines have a byte for each character. */
function asciiJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
