// Decides where a trainer reads the job's samples. Splits whose files are on this machine are read locally. Other
// splits are downloaded by the comms thread.

import { bytesOnDisk, downloadBudget, fileSizes } from '@thaw/common/data/download-budget.ts';
import { type SampleColumns, type SetName, setNames } from '@thaw/common/data/manifest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { sampleBytesMax, sampleFile } from '@thaw/common/data/sample-file.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { readsRecordingParts } from '@thaw/job/remote-data.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { diskBudget } from '../cache/open-store.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { RequestDownloads } from './lease-channel.ts';

export interface OpenSamplesOptions {
  readonly context: Pick<JobContext, 'job' | 'manifest' | 'dataRoot'>;
  /** The data's folder on the coordinator's machine, for messages about its files. */
  readonly servedRoot: string;
  readonly cacheDirectory: string;
  /** Disk budget of the whole cache, as passed to the feature store. */
  readonly diskBytes?: number | undefined;
  readonly link: Pick<CommsLink, 'openDownloads' | 'requestDownloads'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

export interface OpenedSamples {
  /** Absent if all samples are on this machine. */
  readonly requestDownloads?: RequestDownloads;
  /** Bytes of the disk budget reserved for samples. */
  readonly cacheBytes: number;
}

/** Fraction of the disk budget for samples. The rest is for features, which save more time than a download does. */
const diskShare = 0.25;
/** The fraction in a job whose epochs read the original videos, which take the place of compact copies. */
const originalsShare = 0.5;

export async function openSamples(options: OpenSamplesOptions): Promise<OpenedSamples> {
  const { context, servedRoot, cacheDirectory, link, log } = options;
  const { job, manifest, dataRoot } = context;
  const sets = await remoteSplits(context);
  if (sets.length === 0) return { cacheBytes: 0 };
  log.info({ folder: dataRoot, sets }, 'samples that are not on this machine come from the coordinator');
  const sizes = fileSizes(manifest, sets);
  const totalBytes = sizes.reduce((sum, bytes) => sum + bytes, 0);
  // Unless every epoch reads the files, a small part of a large dataset would hardly ever be read again.
  const wholeBytes = totalBytes <= diskBudget(options) * diskShare ? totalBytes : 0;
  const cacheBytes = job.stages.some(({ readsOriginals }) => readsOriginals)
    ? Math.min(
        sizes.reduce((sum, bytes) => sum + bytesOnDisk(bytes), 0),
        Math.floor(diskBudget(options) * originalsShare),
      )
    : wholeBytes;
  await link.openDownloads({
    manifest: writeManifest(manifest),
    sets,
    servedRoot,
    readsParts: cacheBytes === 0 && readsRecordingParts(job),
    fileBytesMax: modalityOf(job.task).opensFiles ? Number.POSITIVE_INFINITY : sampleBytesMax,
    cacheDirectory,
    scratchBytes: downloadBudget(sizes),
    cacheBytes,
  });
  return { requestDownloads: link.requestDownloads, cacheBytes };
}

/**
 * Returns the splits whose samples are not on this machine, judging by each split's first file. Splits listed without
 * digests or file stamps can only be read locally.
 */
async function remoteSplits({ manifest, dataRoot }: Pick<JobContext, 'manifest' | 'dataRoot'>): Promise<SetName[]> {
  const remote: SetName[] = [];
  for (const set of setNames) {
    if (!manifest.sets[set]?.ids.length || !hasContentIds(manifest.sets[set])) continue;
    const { file } = sampleFile(manifest, dataRoot, { set, index: 0 });
    const isHere = await pathExists(file);
    if (!isHere) remote.push(set);
  }
  return remote;
}

function hasContentIds({ contents, stamps }: SampleColumns): boolean {
  return contents !== undefined || stamps !== undefined;
}
