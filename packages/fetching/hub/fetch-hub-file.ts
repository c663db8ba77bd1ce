// Downloads one file of a Hub commit into the cache, atomically, keyed by and verified against the listed digest. An
// interrupted download resumes, even in a later run.

import { createHash, randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { constants, copyFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { cachedDigestOf, rememberDigestOf } from '@thaw/common/data/digest-of-file.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { makeFolder, temporarySuffix } from '@thaw/common/system/write-file.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { type DownloadLimits, download, etagFile } from '../download.ts';
import type { WithDownloadListener } from '../download-listener.ts';
import { sourcesFolder } from '../fetch-file.ts';
import { shippedFolder } from '../packages/shipped.ts';
import { clientBlob } from './client-cache.ts';
import type { ListedFile } from './hub-listing.ts';
import type { Hub } from './hub-server.ts';

export interface SnapshotFile {
  readonly name: string;
  /** Absolute path of the complete, verified file. */
  readonly file: string;
  /** Digest of the file, in hexadecimal. */
  readonly sha256: string;
}

export interface HubFileOptions extends WithDownloadListener {
  readonly hub: Hub;
  /** Name of the model on the hub, OWNER/NAME. */
  readonly repository: string;
  readonly commit: string;
  readonly cacheDirectory: string;
  /** False if computed file digests must not be saved in the cache folder. */
  readonly keepsDigests?: boolean | undefined;
  /** huggingface_hub's cache folder, which may already contain the file. */
  readonly clientCache?: string | undefined;
  /** Folder of the files bundled in a container image, with the cache's layout. */
  readonly shipped?: string | undefined;
  readonly limits?: Partial<DownloadLimits> | undefined;
}

/** Longest time without progress; a cache in front of the hub may have to fetch a large file first. */
const silenceMilliseconds = 300_000;
/** Smaller downloads are too quick to announce. */
const announcedBytesMin = 1024 * 1024;

/**
 * Fetches the file unless it is in the cache. Throws SourceNotFound, ModelInvalid (other bytes than listed) or
 * StorageFailed.
 */
export async function fetchHubFile(listed: ListedFile, options: HubFileOptions): Promise<SnapshotFile> {
  const { name, bytes, sha256, blob } = listed;
  const file = cachedFilePath(options.cacheDirectory, listed);
  const digestCache = weightDigestCache(options);
  const cached = await verifiedDigest(file, listed, digestCache);
  if (cached !== null) return { name, file, sha256: cached };
  const leftover = `${file}.begun`;
  const part = `${file}.${randomBytes(6).toString('hex')}${temporarySuffix}`;
  const { repository } = options;
  try {
    await makeFolder(path.dirname(file));
    // Of two processes that try, one gets the partial download.
    await rename(leftover, part).catch(() => undefined);
    if (!(await copyLocalFile(listed, part, options)) && (await fileSize(part)) !== bytes)
      await downloadFromHub(listed, part, options);
    const found = await verifiedDigest(part, listed);
    if (found === null) {
      await rm(part, { force: true });
      const digest = sha256 === null ? `blob ${blob}` : `sha256=${sha256}`;
      throw new ThawError(
        'ModelInvalid',
        `spec.model.source: hf:${repository}: ${name}: the download does not match the Hub's listing; ` +
          `expected ${bytes} bytes with ${digest}`,
      );
    }
    await rename(part, file);
    // Renaming changed the file stamp, by which the next run looks up the digest.
    if (sha256 !== null) await rememberDigestOf(file, `sha256:${sha256}`, digestCache);
    return { name, file, sha256: found };
  } catch (thrown) {
    await rename(part, leftover).catch(() => undefined);
    throw storageFailed(thrown, part, `downloading ${name} of hf:${repository}`);
  } finally {
    for (const left of [part, etagFile(part)]) await rm(left, { force: true });
  }
}

/** Copies the file from the container image or huggingface_hub's cache. Returns false if neither has it. */
async function copyLocalFile(listed: ListedFile, part: string, options: HubFileOptions): Promise<boolean> {
  const { clientCache, repository, shipped = shippedFolder('hub') } = options;
  const clientBlobs = clientCache === undefined ? [] : [clientBlob(clientCache, repository, listed)];
  for (const file of [cachedFilePath(shipped, listed), ...clientBlobs]) {
    if ((await verifiedDigest(file, listed)) === null) continue;
    await copyFile(file, part, constants.COPYFILE_FICLONE);
    return true;
  }
  return false;
}

/** The file's path in a cache folder. */
function cachedFilePath(cacheDirectory: string, { name, sha256, blob }: ListedFile): string {
  return path.join(sourcesFolder(cacheDirectory), sha256 ?? blob, name);
}

async function downloadFromHub({ name, bytes }: ListedFile, part: string, options: HubFileOptions): Promise<void> {
  const { hub, repository, commit, limits, fetching } = options;
  if (((await fileSize(part)) ?? 0) > bytes) await rm(part);
  const url = new URL(
    `${hub.endpoint}/${repository}/resolve/${commit}/${name.split('/').map(encodeURIComponent).join('/')}`,
  );
  const address = { url, server: hub, name, sha256: null, shown: `hf:${repository} (${name})` };
  const announced = bytes >= announcedBytesMin ? fetching : undefined;
  const downloadLimits = { silenceMilliseconds, ...limits };
  await download(address, { part, known: null, limits: downloadLimits, fetching: announced, isFixed: true });
}

/** The file's sha256 if its bytes are those that the hub lists; null otherwise. */
async function verifiedDigest(
  file: string,
  { bytes, sha256, blob }: ListedFile,
  digestCache: DigestCache | null = null,
): Promise<string | null> {
  if ((await fileSize(file)) !== bytes) return null;
  if (sha256 !== null) return (await cachedDigestOf(file, digestCache)) === `sha256:${sha256}` ? sha256 : null;
  const contentHash = createHash('sha256');
  const gitHash = createHash('sha1').update(`blob ${bytes}\0`);
  for await (const chunk of createReadStream(file)) {
    contentHash.update(chunk as Buffer);
    gitHash.update(chunk as Buffer);
  }
  return gitHash.digest('hex') === blob ? contentHash.digest('hex') : null;
}
