// Sizes the data loader that feeds a GPU: its threads and its prefetch depth. Neither affects any result.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { tinyClipsMax } from './ffmpeg/ffmpeg-cli.ts';
import type { Modality } from './modality.ts';

/** Maximum number of CPU cores that one process decodes on. */
export const loaderCoresMax = 64;
/** Memory limit for prefetched blocks. One block is prefetched regardless of its size. */
export const prefetchBytesMax = 512 * 2 ** 20;
/** Memory limit for the cached rows that a trainer reads ahead. A GPU can consume 1 GB of them in a second. */
export const readAheadBytes = { gpu: 256 * 2 ** 20, cpu: 32 * 2 ** 20 } as const;
/** Memory for transfers: the bucket client's buffers, and chunks that are on disk but not yet garbage-collected. */
export const downloadedBytesMax = 256 * 2 ** 20;
/** Images are decoded in libuv's thread pool, which has four threads unless this is set before the process starts. */
export const loaderEnvironment = { UV_THREADPOOL_SIZE: String(loaderCoresMax) } as const;

const threadsMax = 16;
/** A thread augments images itself, whereas ffmpeg processes do nearly all the work for videos. */
const coresPerThread = { images: 2, videos: 8 } as const;
/** Queued samples per core, so that no core runs out of work while the compute thread is blocked. */
const samplesPerCore = 8;
const blocksAheadMin = 4;
/** More clips of tiny videos are queued, up to these decoded bytes per core, so that they fill their ffmpeg runs. */
const clipBytesPerCore = 2.5 * 2 ** 20;

export interface LoaderInputs {
  readonly modality: Pick<Modality, 'opensFiles' | 'canBeInline'>;
  readonly cores: number;
  readonly blockSize: number;
  /** Bytes of a decoded sample. */
  readonly rowBytes: number;
  /** The mean size of the samples' files; 0 or absent if it is unknown. */
  readonly fileBytes?: number;
}

export interface LoaderLayout {
  readonly threads: number;
  /** Concurrent ffmpeg runs per thread. */
  readonly decoders: number;
  /** Number of blocks that load while one is computed. */
  readonly blocksAhead: number;
}

export function loaderLayout({
  modality,
  cores: available,
  blockSize,
  rowBytes,
  fileBytes = 0,
}: LoaderInputs): LoaderLayout {
  const cores = Math.min(available, loaderCoresMax);
  const perThread = coresPerThread[modality.opensFiles ? 'videos' : 'images'];
  // Texts get one thread, because each thread would load its own tokenizer, which can take hundreds of megabytes.
  const threads = modality.canBeInline ? 1 : Math.min(threadsMax, Math.ceil(cores / perThread));
  const queued = cores * (modality.opensFiles && areTiny(fileBytes) ? clipsPerCore(rowBytes) : samplesPerCore);
  const wanted = Math.max(blocksAheadMin, Math.ceil(queued / blockSize));
  return {
    threads,
    decoders: Math.ceil(cores / threads),
    blocksAhead: Math.min(wanted, prefetchCapacity(blockSize * rowBytes)),
  };
}

/** The largest file that can be a tiny video. */
export const tinyVideoBytesMax = 2 ** 17;

/** A long queue of other videos would gain nothing, and a lost process would lose more work. */
export function areTiny(fileBytes: number): boolean {
  return fileBytes > 0 && fileBytes <= tinyVideoBytesMax;
}

/** The mean size of the training samples' files; 0 if the manifest has no sizes. */
export function meanFileBytes({ sets }: Pick<DataManifest, 'sets'>): number {
  const { byteLengths } = sets.train;
  let bytes = 0;
  for (const length of byteLengths) bytes += length;
  return bytes / Math.max(1, byteLengths.length);
}

/** The number of tiny videos that are queued per core, for clips of this decoded size: at most two runs. */
export function clipsPerCore(clipBytes: number): number {
  return Math.max(samplesPerCore, Math.min(2 * tinyClipsMax, Math.floor(clipBytesPerCore / clipBytes)));
}

/** How many items of this size may be prefetched; at least one. */
export function prefetchCapacity(bytes: number): number {
  return Math.max(1, Math.floor(prefetchBytesMax / bytes));
}
