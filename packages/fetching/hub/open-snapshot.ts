// Opens a Hub model at one commit. Commits are immutable, so their file listings and files are cached. A branch or tag
// is resolved on every use; if the Hub is unreachable, the last known commit is used.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { z } from 'zod';
import type { DownloadLimits } from '../download.ts';
import type { WithDownloadListener } from '../download-listener.ts';
import { sourcesFolder } from '../fetch-file.ts';
import { shippedFolder } from '../packages/shipped.ts';
import { clientCommit } from './client-cache.ts';
import { fetchHubFile, type HubFileOptions, type SnapshotFile } from './fetch-hub-file.ts';
import {
  commitOf,
  filesOf,
  type HubRequestOptions,
  HubUnreachable,
  type ListedFile,
  listedFileSchema,
} from './hub-listing.ts';
import { folderOf, type HubName, isCommit, parseHubName } from './hub-name.ts';
import { type Hub, openHub } from './hub-server.ts';

export interface SnapshotOptions extends WithDownloadListener, Pick<HubFileOptions, 'keepsDigests'> {
  readonly cacheDirectory: string;
  readonly hub?: HubEnvironment | undefined;
  /** Overrides the source's revision, so that a resumed run uses the model it started with. */
  readonly commit?: string | undefined;
  /** The path of a file below the top folder; the files of its folder are listed too. */
  readonly below?: string;
  /** Folder of bundled models, with the cache's layout. Default: that of this container image. */
  readonly shipped?: string;
  readonly limits?: Partial<DownloadLimits>;
  /** Timeout and retry settings for the Hub's metadata requests. */
  readonly requestOptions?: HubRequestOptions;
}

export interface Snapshot {
  /** Name of the model on the hub, OWNER/NAME. */
  readonly repository: string;
  readonly commit: string;
  readonly licence: string | null;
  /** A warning if the Hub was unreachable; otherwise null. */
  readonly warning: string | null;
  /**
   * The files of the commit's top folder, and of the folder that the source names. If only huggingface_hub has the
   * model, the files that it has fetched.
   */
  readonly files: readonly ListedFile[];
  /** Fetches a file; null if the commit has no such file. Throws SourceNotFound, ModelInvalid or StorageFailed. */
  fetch(name: string): Promise<SnapshotFile | null>;
}

const listingSchema = z.object({
  version: z.literal(1),
  commit: z.string(),
  licence: z.string().nullable(),
  files: z.array(listedFileSchema),
});
type CachedListing = z.infer<typeof listingSchema>;

/** Opens hf:OWNER/NAME[@REVISION]. Throws JobInvalid, SettingInvalid, SourceNotFound or StorageFailed. */
export async function openSnapshot(source: string, options: SnapshotOptions): Promise<Snapshot> {
  const named = parseHubName(source);
  const { below } = options;
  const name = { ...named, ...(below !== undefined && { file: below }), revision: options.commit ?? named.revision };
  const hub = await openHub(name, options.hub);
  const { commit, licence, files, warning } = await findCommit(hub, name, options);
  const { repository } = name;
  const { clientCache } = options.hub ?? {};
  return {
    repository,
    commit,
    licence,
    warning,
    files,
    async fetch(fileName) {
      const listed = files.find((file) => file.name === fileName);
      return listed ? fetchHubFile(listed, { ...options, clientCache, hub, repository, commit }) : null;
    },
  };
}

async function findCommit(
  hub: Hub,
  name: HubName,
  { cacheDirectory, shipped = shippedFolder('hub'), hub: { clientCache } = {}, fetching, ...options }: SnapshotOptions,
): Promise<CachedListing & Pick<Snapshot, 'warning'>> {
  const listingAt = (revision: string): string => listingPath(cacheDirectory, { ...name, revision });
  const requestOptions = { fetching, ...options.requestOptions };
  const known = (await readListing(listingAt(name.revision))) ?? (await readListing(listingPath(shipped, name)));
  if (known && isCommit(name.revision)) return { ...known, warning: null };
  try {
    // With a cached commit to fall back on, try the Hub only once and do not wait for rate limits.
    const found = await commitOf(
      hub,
      name,
      known ? { milliseconds: 10_000, ...requestOptions, triesMax: 1, busySecondsMax: 0 } : requestOptions,
    );
    const cached = known?.commit === found.commit ? known : await readListing(listingAt(found.commit));
    const listing: CachedListing = cached ?? {
      version: 1,
      ...found,
      files: [...(await filesOf(hub, name, found.commit, requestOptions))],
    };
    for (const revision of new Set([name.revision, found.commit])) await writeListing(listingAt(revision), listing);
    return { ...listing, warning: null };
  } catch (thrown) {
    if (!(thrown instanceof HubUnreachable)) throw thrown;
    const { repository, revision } = name;
    if (known) {
      const fallbackMessage = `using the cached copy of hf:${repository} at commit ${known.commit}`;
      return { ...known, warning: `${fallbackMessage}: ${thrown.message}` };
    }
    const cachedByClient = clientCache === undefined ? null : await clientCommit(clientCache, name);
    if (cachedByClient) {
      const fallbackMessage = `using hf:${repository} from ${clientCache}, at commit ${cachedByClient.commit}`;
      return { version: 1, licence: null, ...cachedByClient, warning: `${fallbackMessage}: ${thrown.message}` };
    }
    throw new ThawError(
      'SourceNotFound',
      `spec.model.source: hf:${repository}@${revision} is not in the cache folder, and ${thrown.message}`,
      { cause: thrown },
    );
  }
}

/** Caches a revision's listing, for `openSnapshot` to use if the Hub is unreachable. Returns the file's path. */
export async function cacheListing(
  cacheDirectory: string,
  name: HubName,
  { commit, licence, files }: Pick<Snapshot, 'commit' | 'licence' | 'files'>,
): Promise<string> {
  const note = listingPath(cacheDirectory, name);
  await writeListing(note, { version: 1, commit, licence, files: [...files] });
  return note;
}

function listingPath(cacheDirectory: string, name: HubName): string {
  const key = digestOf(`${name.repository}${folderOf(name)}@${name.revision}`).slice('sha256:'.length);
  return path.join(sourcesFolder(cacheDirectory), 'hub', `${key}.json`);
}

async function writeListing(file: string, cached: CachedListing): Promise<void> {
  await makeFolder(path.dirname(file));
  await writeFileAtomic(file, `${JSON.stringify(cached)}\n`, "caching the Hub's file listing");
}

/** Reads a cached listing; null if it is missing or corrupt, in which case it is downloaded again. */
async function readListing(file: string): Promise<CachedListing | null> {
  const note = await readFile(file, 'utf8')
    .then((text) => JSON.parse(text) as unknown)
    .catch(() => null);
  return listingSchema.safeParse(note).data ?? null;
}
