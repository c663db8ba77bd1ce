// The stage cache: results of finished stages on this host, reused by any job with the same stages. Entries are
// verified on read. Read, verification and write errors are logged and ignored, because retraining a stage is always
// safe.

import { readFile } from 'node:fs/promises';
import type { Logger } from '@thaw/common/system/logger.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import { type BlobStore, diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { statesAfter, statesOf } from '../../core/state/cached-stage.ts';
import type { StageResult } from '../../core/state/state.ts';
import type { StageCache, StageKeys } from '../../runtime/ports.ts';
import { entriesToEvict } from './limits.ts';
import { decodeStageFile, encodeStageFile, type StageFile } from './stage-file.ts';
import {
  filesToRemove,
  listStages,
  removeFiles,
  resultFile,
  type StageFolder,
  stageFolder,
  touch,
} from './stage-folder.ts';

export interface StageCacheOptions {
  readonly cacheDirectory: string;
  /** Size limit of the stage cache in bytes. 0 disables both reads and writes. */
  readonly bytesMax: number;
  /** Stages that ended before this time (Unix milliseconds) are ignored. */
  readonly since: number;
  /** The blob store of the job itself. */
  readonly blobs: BlobStore;
  readonly log: Pick<Logger, 'info' | 'warn'>;
  /** Time in Unix milliseconds. */
  readonly wall: () => number;
}

/** Default size limit of the stage cache in bytes. */
export const stageBytesDefault = 10 * 1024 ** 3;
/** Time after which an unused stage is evicted, even if the cache is not full. */
export const stageMillisecondsMax = 30 * 24 * 3_600_000;

const cachedBadSamplesMax = 50_000;

export function createStageCache(options: StageCacheOptions): StageCache {
  const { cacheDirectory, bytesMax, log } = options;
  const folder = stageFolder(cacheDirectory);
  const nothing = { results: [], badSamples: [] };
  const guarded = async <T>(doing: string, work: () => Promise<T>, otherwise: T): Promise<T> =>
    work().catch((error: unknown) => {
      log.warn({ err: error }, doing);
      return otherwise;
    });
  return {
    find: (keys) =>
      bytesMax === 0
        ? Promise.resolve(nothing)
        : guarded('stage cache lookup failed', () => find(folder, options, keys), nothing),
    keep: (result, badSamples) =>
      bytesMax === 0
        ? Promise.resolve()
        : guarded('could not cache a stage', () => storeStage(folder, options, { result, badSamples }), undefined),
  };
}

/**
 * Finds the job's cached leading stages and copies the training states that it needs to its blob store. `shorter` is a
 * cached run of the next stage that may be extended by more epochs.
 */
async function find(folder: StageFolder, options: StageCacheOptions, keys: StageKeys) {
  const { blobs, log, wall } = options;
  const files: StageFile[] = [];
  const resultsOf = (): StageResult[] => files.map(({ result }) => result);
  for (;;) {
    const key = keys.next(resultsOf());
    const file = key === null ? null : await readResult(folder, key, options);
    if (!file) break;
    files.push(file);
  }
  const cached = diskBlobStore(folder.states);
  const epochsKey = keys.nextEpochs(resultsOf());
  const shorter = epochsKey === null ? null : await readResult(folder, epochsKey, options);
  if (shorter) {
    try {
      for (const digest of [...statesOf(shorter.result), ...(files.length > 0 ? statesAfter(resultsOf()) : [])])
        await copyBlob(digest, cached, blobs);
      for (const { key } of [...resultsOf(), shorter.result]) await touch(resultFile(folder, key), wall());
      const badSamples = shorter.badSamples as BadSamples__Output['samples'];
      return { results: resultsOf(), shorter: shorter.result, badSamples };
    } catch (error) {
      log.warn({ err: error, key: epochsKey }, 'the training state of cached epochs is missing');
    }
  }
  while (files.length > 0) {
    const { result, badSamples } = files.at(-1) as StageFile;
    try {
      for (const digest of statesAfter(resultsOf())) await copyBlob(digest, cached, blobs);
      for (const { key } of resultsOf()) await touch(resultFile(folder, key), wall());
      return { results: resultsOf(), badSamples: badSamples as BadSamples__Output['samples'] };
    } catch (error) {
      log.warn(
        { err: error, key: result.key, stage: result.stageName },
        'the training state of a cached stage is missing',
      );
      files.pop();
    }
  }
  return { results: [], badSamples: [] };
}

async function readResult(
  folder: StageFolder,
  key: string,
  { since, log }: Pick<StageCacheOptions, 'since' | 'log'>,
): Promise<StageFile | null> {
  const file = resultFile(folder, key);
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw error;
  });
  if (text === null) return null;
  const read = decodeStageFile(text, key);
  if (read.kind === 'read') return (read.file.result.record.endedAt ?? 0) < since ? null : read.file;
  log.warn({ file, reason: read.reason }, 'skipped a cached stage');
  return null;
}

async function storeStage(folder: StageFolder, options: StageCacheOptions, file: StageFile): Promise<void> {
  const { blobs, bytesMax, log, wall } = options;
  const { key, stageName } = file.result;
  const digests = statesOf(file.result);
  const bytes = await sizeOf(blobs, digests);
  if (bytes > bytesMax || file.badSamples.length > cachedBadSamplesMax) {
    const badSamples = file.badSamples.length;
    log.warn({ key, stage: stageName, bytes, bytesMax, badSamples }, 'stage is too large to cache');
    return;
  }
  const cached = diskBlobStore(folder.states);
  for (const digest of digests) await copyBlob(digest, blobs, cached);
  await writeFileAtomic(resultFile(folder, key), encodeStageFile(file), 'caching a stage');
  const { epochsKey, rolledBack } = file.result.record;
  if (epochsKey && !rolledBack) {
    const sameEpochs = { ...file, result: { ...file.result, key: epochsKey } };
    await writeFileAtomic(resultFile(folder, epochsKey), encodeStageFile(sameEpochs), "caching a stage's epochs");
  }
  // A concurrent eviction may have deleted a state before any result file referenced it.
  const reopened = diskBlobStore(folder.states);
  for (const digest of digests) await copyBlob(digest, blobs, reopened);
  log.info({ key, stage: stageName, bytes }, 'cached a stage');
  const all = await listStages(folder);
  const limits = { bytesMax, millisecondsMax: stageMillisecondsMax, now: wall() };
  const evicted = entriesToEvict(all, limits);
  await removeFiles(await filesToRemove(folder, { all, going: evicted, now: limits.now }));
  for (const old of evicted) log.info({ key: old.key }, 'evicted an old stage from the cache');
}

async function sizeOf(blobs: BlobStore, digests: readonly string[]): Promise<number> {
  let bytes = 0;
  for (const digest of digests) bytes += await blobs.verify(digest);
  return bytes;
}

/** Copies a blob unless the target has it already, intact. Throws BlobNotFound, BlobCorrupt or StorageFailed. */
async function copyBlob(digest: string, from: BlobStore, to: BlobStore): Promise<void> {
  if (await to.keep(digest)) return;
  await from.verify(digest);
  await to.write(async (append) => {
    for await (const chunk of from.stream(digest, 0)) await append(chunk);
  });
}
