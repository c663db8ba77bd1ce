// Loads blocks in worker threads, which continue while the compute thread is blocked. Each block is split among the
// threads, and any number of blocks may load at once. The output equals that of createRowSource().

import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { freeBytes } from '@thaw/common/system/free-bytes.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { type LoaderLayout, loaderLayout, meanFileBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import type { ResolvedSamples, RowReader } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { InputBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import { type Numbered, requestThread } from './request-thread.ts';
import {
  type RowRequest,
  type RowSource,
  type RowSourceOptions,
  readingFiles,
  reportingOnce,
  rowBytesOf,
  type UnreadableSample,
} from './row-source.ts';
import { siblingsOf } from './view-buffer.ts';

/** The data of a loader thread. */
export interface LoaderOptions
  extends Omit<ResolvedSamples, 'warnings'>,
    Pick<RowSourceOptions, 'root' | 'seed' | 'blockSize'> {
  readonly task: ResolvedJob['task'];
  /** The serialized manifest. */
  readonly manifest: Uint8Array;
  /** The cache folder for video durations; absent if they are not cached. */
  readonly cacheDirectory?: string | undefined;
  /** Concurrent ffmpeg runs, which decoding-shells.ts reads from the thread's data. Default: one per core. */
  readonly decoders?: number;
}

export interface LoaderPoolOptions
  extends Omit<LoaderOptions, 'manifest'>,
    Pick<RowSourceOptions, 'manifest' | 'requestDownloads' | 'onBad'>,
    Pick<RowReader, 'rowBytes' | 'copies'> {
  readonly threads: number;
}

type LoadReply = InputBlock | { readonly code: string; readonly message: string };

/** The bad samples of a block come before the block. */
export type FromLoader = { readonly bad: readonly UnreadableSample[] } | Numbered<LoadReply>;

/** Opens a pool that uses all CPU cores of this process, and returns the prefetch depth that keeps it busy. */
export function gpuLoader(
  options: Omit<LoaderPoolOptions, keyof LoaderLayout>,
): RowSource & Pick<LoaderLayout, 'blocksAhead'> {
  const { blocksAhead, ...layout } = loaderLayout({
    ...options,
    modality: modalityOf(options.task),
    cores: usableCpuCores(),
    fileBytes: meanFileBytes(options.manifest),
  });
  return { ...loaderPool({ ...options, ...layout }), blocksAhead };
}

export function loaderPool({
  threads,
  rowBytes: viewBytes,
  copies: format,
  requestDownloads,
  manifest,
  onBad,
  ...options
}: LoaderPoolOptions): RowSource {
  const { blockSize } = options;
  const report = reportingOnce(onBad);
  let serialized: Uint8Array | undefined;
  const loaderOptions = () => {
    serialized ??= inSharedMemory(writeManifest(manifest));
    return { ...options, manifest: serialized };
  };
  const loaders = Array.from({ length: threads }, () => loaderThread(loaderOptions, report));
  return {
    async loadBlock(refs, following = [], copies = []) {
      const rowBytes = rowBytesOf(refs, { rowBytes: viewBytes, ...(format && { copies: format }) });
      const shares = loaders.flatMap((load, thread) => {
        const positions = refs.flatMap((ref, position) => (threadOf(ref, threads) === thread ? [position] : []));
        const own = positions.map((at) => refs[at] as SampleRef);
        return own.length > 0 ? [{ load, positions, own, uses: positions.map((at) => copies[at]) }] : [];
      });
      const files = shares.map(({ own, uses }) => readingFiles(own, uses));
      const ports = [following, ...files].some(({ length }) => length > 0) ? requestDownloads?.(files, following) : [];
      const parts = await Promise.all(
        shares.map(async ({ load, positions, own, uses }, i) => {
          const siblings = siblingsOf(own, following);
          const part = await load({ refs: own, copies: uses, rows: own.length, siblings, port: ports?.[i] });
          return { ...part, positions };
        }),
      );
      const whole = parts.find(({ positions }) => positions.length === blockSize);
      if (whole) return { input: whole.input, present: whole.present };
      const [input, present] = [new Uint8Array(blockSize * rowBytes), refs.map(() => false)];
      for (const part of parts) {
        for (const [row, position] of part.positions.entries()) {
          input.set(part.input.subarray(row * rowBytes, (row + 1) * rowBytes), position * rowBytes);
          present[position] = part.present[row] === true;
        }
        freeBytes(part.input as Uint8Array<ArrayBuffer>);
      }
      return { input, present };
    },
  };
}

/**
 * A sample always goes to the same thread, which remembers its content to detect changes. Fibonacci hashing spreads
 * strided indices, such as those of a shard, and the windows of one long video.
 */
export function threadOf({ index, window }: SampleRef, threads: number): number {
  const hash = Math.imul(index + (window?.number ?? 0), 0x9e3779b9) >>> 0;
  return Math.floor((hash / 2 ** 32) * threads);
}

/** The thread starts with the first request, so a job whose features are all cached never starts it. */
function loaderThread(options: () => LoaderOptions, onBad: RowSourceOptions['onBad']) {
  const load = requestThread<RowRequest, LoadReply>(() =>
    startThread(programFile('loading'), { workerData: options() }).on('message', (message: FromLoader) => {
      if ('bad' in message) onBad(message.bad);
    }),
  );
  return async (request: RowRequest): Promise<InputBlock> => {
    const reply = await load(request, request.port && [request.port]);
    if ('code' in reply) throw new ThawError(errorCodeOf(reply.code), reply.message);
    return reply;
  };
}

function inSharedMemory(bytes: Uint8Array): Uint8Array {
  const shared = new Uint8Array(new SharedArrayBuffer(bytes.length));
  shared.set(bytes);
  return shared;
}
