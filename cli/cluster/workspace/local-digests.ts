// Computes file digests for a transfer. Shares the digest cache of `thaw validate` and `thaw run`, so only changed
// files are reread.

import path from 'node:path';
import { systemClock } from '@thaw/common/system/clock.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { digestFiles, type FileDigest } from '@thaw/datasets/digests/digest-files.ts';
import type { FileToSend, OfferedFile } from './send-files.ts';

interface DigestLocation {
  readonly root: string;
  /** Absolute path of the folder or table that the files belong to. */
  readonly source: string;
  readonly cacheDirectory: string;
}

/** Returns the digests of files. `source` is the absolute path of the folder or table that they belong to. */
async function localDigests(files: readonly string[], source: string, cacheDirectory: string): Promise<FileDigest[]> {
  return [...(await digestFiles(files, { source, cacheDirectory, now: systemClock.wall() }))];
}

/** Returns the local digest of each offered file, or null if the file is missing or differs in size. */
export async function digestsOfExisting(
  offered: readonly OfferedFile[],
  { root, source, cacheDirectory }: DigestLocation,
): Promise<(string | null)[]> {
  const paths = offered.map((file) => path.join(root, file.path));
  const hasSameSize = await Promise.all(
    offered.map(async ({ bytes }, i) => (await fileSize(paths[i] as string)) === bytes),
  );
  const sameSizePaths = paths.filter((_, i) => hasSameSize[i]);
  const digests = (await localDigests(sameSizePaths, source, cacheDirectory)).values();
  return hasSameSize.map((isSameSize) => (isSameSize ? (digests.next().value as FileDigest).sha256 : null));
}

/** Hashes the files of a source. `nameOf` returns the path under which the receiver stores each. */
export async function offeredFiles(
  files: readonly string[],
  { source, cacheDirectory }: Omit<DigestLocation, 'root'>,
  nameOf: (file: string) => string,
): Promise<FileToSend[]> {
  const digests = await localDigests(files, source, cacheDirectory);
  return files.map((file, i) => ({ ...(digests[i] as FileDigest), path: nameOf(file), localPath: file }));
}
