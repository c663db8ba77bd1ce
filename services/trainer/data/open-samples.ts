// Decides where a trainer reads the job's samples. Splits whose files are on this machine are read locally. Other
// splits are downloaded from the coordinator and cached on disk, space permitting.

import { access } from 'node:fs/promises';
import {
  columnsOf,
  type DataManifest,
  fileIdentityOf,
  type SampleColumns,
  type SetName,
  setNames,
} from '@thaw/common/data/manifest.ts';
import { assumedBytes, sampleFile } from '@thaw/common/data/sample-file.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { FetchedSample } from '@thaw/common/wire/client/sample-client.ts';
import { diskBudget } from '../cache/open-store.ts';
import type { CommsLink } from '../comms/comms-link.ts';
import type { JobContext } from '../train/stage/job-context.ts';
import { detectChanges } from './detect-changes.ts';
import { type FetchRows, fetchedSamples } from './fetched-samples.ts';
import { bytesToCache, type NamedSample, type SampleCache, sampleCache } from './sample-cache.ts';
import { localSamples, type SampleReader } from './sample-reader.ts';

export interface OpenSamplesOptions {
  readonly context: Pick<JobContext, 'job' | 'manifest' | 'dataRoot'>;
  /** The data's folder on the coordinator's machine, for messages about its files. */
  readonly servedRoot: string;
  readonly cacheDirectory: string;
  /** Disk budget of the whole cache, as passed to the feature store. */
  readonly diskBytes?: number | undefined;
  readonly link: Pick<CommsLink, 'fetchSamples'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

export interface OpenedSamples {
  readonly samples: SampleReader;
  /** Whether all samples are on this machine. */
  readonly areLocal: boolean;
  /** Bytes of the disk budget reserved for samples. */
  readonly cacheBytes: number;
}

/** Fraction of the disk budget for samples. The rest is for features, which save more time than a download does. */
const diskShare = 0.25;

export async function openSamples(options: OpenSamplesOptions): Promise<OpenedSamples> {
  const { context, servedRoot, cacheDirectory, log } = options;
  const { manifest, dataRoot: root } = context;
  const local = detectChanges(localSamples({ manifest, root }), { manifest, root });
  const remote = await remoteSplits(context);
  if (remote.size === 0) return { samples: local, areLocal: true, cacheBytes: 0 };
  log.info({ folder: root, sets: [...remote] }, 'samples that are not on this machine come from the coordinator');
  const wanted = sizesByContentId(manifest, remote);
  const cacheBytes = Math.min(bytesToCache(wanted.values()), Math.floor(diskBudget(options) * diskShare));
  const cache = await sampleCache({ cacheDirectory, budgetBytes: cacheBytes, wanted, log });
  const served = { manifest, root: servedRoot };
  const fetched = detectChanges(fetchedSamples({ ...served, fetch: cachingFetch(cache, options) }), served);
  const samples: SampleReader = {
    expect: (upcoming) => fetched.expect(upcoming.filter(({ set }) => remote.has(set))),
    read: (location) => (remote.has(location.set) ? fetched : local).read(location),
    fileOf: (location) => (remote.has(location.set) ? fetched : local).fileOf(location),
  };
  return { samples, areLocal: false, cacheBytes };
}

/** Downloads and caches the samples that are not cached. It awaits the disk write, so pending writes cannot pile up. */
function cachingFetch(cache: SampleCache, { context: { manifest }, link }: OpenSamplesOptions): FetchRows {
  return async (set, rows, isRetry) => {
    const columns = columnsOf(manifest, set);
    const nameOf = (row: number): string => fileIdentityOf(columns, row) as string;
    const found = new Map<number, FetchedSample>();
    const readCached = async (row: number): Promise<void> => {
      const bytes = await cache.read(nameOf(row));
      if (bytes) found.set(row, bytes);
    };
    if (!isRetry) await Promise.all(rows.map(readCached));
    const absent = rows.filter((row) => !found.has(row));
    const downloaded =
      absent.length === 0 ? [] : await link.fetchSamples({ dataDigest: manifest.digest, set, rows: absent });
    const toCache: NamedSample[] = [];
    for (const [i, sample] of downloaded.entries()) {
      const row = absent[i] as number;
      found.set(row, sample);
      if (sample instanceof Uint8Array) toCache.push([nameOf(row), sample]);
    }
    await cache.write(toCache);
    return rows.map((row) => found.get(row) as FetchedSample);
  };
}

/**
 * Returns the splits whose samples are not on this machine, judging by each split's first file. Splits listed without
 * digests or file stamps can only be read locally.
 */
async function remoteSplits({ manifest, dataRoot }: Pick<JobContext, 'manifest' | 'dataRoot'>): Promise<Set<SetName>> {
  const remote = new Set<SetName>();
  for (const set of setNames) {
    if (!manifest.sets[set]?.ids.length || !hasContentIds(manifest.sets[set])) continue;
    const { file } = sampleFile(manifest, dataRoot, { set, index: 0 });
    const isHere = await access(file).then(
      () => true,
      () => false,
    );
    if (!isHere) remote.add(set);
  }
  return remote;
}

function hasContentIds({ contents, stamps }: SampleColumns): boolean {
  return contents !== undefined || stamps !== undefined;
}

/** The size in bytes of each sample file, by content ID. */
function sizesByContentId(manifest: DataManifest, sets: ReadonlySet<SetName>): Map<string, number> {
  const found = new Map<string, number>();
  for (const set of sets) {
    const columns = columnsOf(manifest, set);
    for (let row = 0; row < columns.ids.length; row++) {
      found.set(fileIdentityOf(columns, row) as string, columns.byteLengths[row] ?? assumedBytes);
    }
  }
  return found;
}
