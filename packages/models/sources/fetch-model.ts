// Downloads a tfjs layers-model: model.json and the weight files next to it. Each file is downloaded separately, then
// all are linked into a folder named after the digest of their `sha256sum` listing. A `#sha256=` suffix in the URL
// refers to that listing, so it also pins the weights.

import { copyFile, link, readFile, rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder, temporaryName, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { downloadBytesMax } from '@thaw/fetching/download.ts';
import {
  type FetchedFile,
  type FetchOptions,
  fetchFile,
  hashOf,
  sourcesFolder,
  unpinnedWarning,
} from '@thaw/fetching/fetch-file.ts';
import { isFileName, type SourceUrl, siblingUrl } from '@thaw/fetching/source-url.ts';
import { weightFileNames } from '../keras/layers-model-file.ts';
import { invalid } from '../model-invalid.ts';

const modelBytesMax = 64 * 1024 * 1024;
/** Maximum number of weight files. tfjs writes one for every 4 MiB. */
const weightFilesMax = 4096;
/** Name of the list of digests, which no weight file may have. */
const listName = '.sha256sums';

interface Listed {
  readonly name: string;
  /** Digest of the file, in hexadecimal. */
  readonly sha256: string;
}

/** Fetches a model as fetchFile() does a file; `file` is its model.json, and the weight files are next to it. */
export async function fetchModel(address: SourceUrl, options: FetchOptions): Promise<FetchedFile> {
  const folder = sourcesFolder(options.cacheDirectory);
  const { shown } = address;
  if (address.sha256 !== null && (await isIntact(path.join(folder, address.sha256), address.sha256))) {
    return { file: path.join(folder, address.sha256, address.name), sha256: address.sha256, shown, warning: null };
  }
  const files = await fetchAll(address, options);
  const list = files.map(({ sha256, name }) => `${sha256}  ${name}\n`).join('');
  const sha256 = digestOf(list).slice('sha256:'.length);
  requireDigest(address, sha256, list);
  const modelFolder = path.join(folder, sha256);
  try {
    await makeFolder(modelFolder);
    for (const { sha256: fileDigest, name } of files)
      await linkOrCopy(path.join(folder, fileDigest, name), path.join(modelFolder, name));
    await writeFileAtomic(path.join(modelFolder, listName), list, 'recording the download');
  } catch (thrown) {
    throw storageFailed(thrown, modelFolder, `downloading ${shown}`);
  }
  const by = `with its ${files.length - 1} weight files`;
  const warning = address.sha256 === null ? unpinnedWarning(address, { by, sha256 }) : null;
  return { file: path.join(modelFolder, address.name), sha256, shown, warning };
}

/** Downloads all files in sequence. The size limit for a single download applies to their total. */
async function fetchAll(address: SourceUrl, options: FetchOptions): Promise<Listed[]> {
  let isAnnounced = false;
  const fetching = (): void => {
    if (!isAnnounced) options.fetching?.(`${address.shown} and its weight files`);
    isAnnounced = true;
  };
  const withSizeLimit = (bytesMax: number): FetchOptions => ({
    ...options,
    fetching,
    limits: { ...options.limits, bytesMax },
  });
  const bytesMax = options.limits?.bytesMax ?? downloadBytesMax;
  let bytesLeft = bytesMax;
  const model = await fetchFile({ ...address, sha256: null }, withSizeLimit(Math.min(bytesMax, modelBytesMax)));
  const files: Listed[] = [{ name: address.name, sha256: model.sha256 }];
  for (const name of await requireNames(address, model.file)) {
    const { sha256, file } = await fetchFile(siblingUrl(address, name), withSizeLimit(bytesLeft));
    bytesLeft -= (await stat(file)).size;
    // A file from the cache has not been checked against the limit.
    if (bytesLeft < 0) throw invalid(`${address.shown}: found weight files of over ${bytesMax} bytes; expected fewer`);
    files.push({ name, sha256 });
  }
  return files;
}

async function requireNames({ name: modelName, shown }: SourceUrl, file: string): Promise<readonly string[]> {
  const names = [...new Set(await weightFileNames(file))];
  if (names.length > weightFilesMax) {
    throw invalid(`${shown}: found ${names.length} weight files; expected at most ${weightFilesMax}`);
  }
  for (const name of names) {
    if (isFileName(name) && name !== modelName) continue;
    throw invalid(`${shown}: found the weight file "${name}"; expected the name of a file next to ${modelName}`);
  }
  return names;
}

/** Whether the folder contains the listing with this digest and intact copies of all listed files. */
async function isIntact(folder: string, sha256: string): Promise<boolean> {
  const list = path.join(folder, listName);
  if ((await hashOf(list)) !== sha256) return false;
  for (const line of (await readFile(list, 'utf8')).trimEnd().split('\n')) {
    const [fileDigest, name] = line.split('  ');
    if ((await hashOf(path.join(folder, name as string))) !== fileDigest) return false;
  }
  return true;
}

/** Hard-links a file, or copies it if the file system has no hard links. Readers of a replaced file are unaffected. */
async function linkOrCopy(from: string, to: string): Promise<void> {
  const part = temporaryName(to); // only this process writes to it: another may be fetching the same model
  try {
    await link(from, part).catch(() => copyFile(from, part));
    await rename(part, to);
  } finally {
    await rm(part, { force: true }); // renaming does nothing if both names are the same file already
  }
}

function requireDigest({ shown, sha256: expected }: SourceUrl, found: string, list: string): void {
  if (expected === null || found === expected) return;
  const files = list.split('\n').length - 1;
  throw invalid(
    `${shown}: found sha256=${found} for the sha256sum listing of its ${files} files; expected sha256=${expected}`,
  );
}
