// Loads blocks in several threads, to keep a GPU busy. Each block is split among the threads, and any number of blocks
// may load at once. The output equals that of createRowSource(). Threads read local files themselves, so they continue
// while the compute thread is blocked.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { assumedBytes, sampleBytesMax } from '@thaw/common/data/sample-file.ts';
import { downloadedBytesMax, type LoaderLayout, loaderLayout } from '@thaw/common/modalities/loader-layout.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import type { InputBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import { bytesListed, type RowSource, reportingOnce } from './row-source.ts';
import type { SampleReader } from './sample-reader.ts';
import { semaphore } from './semaphore.ts';
import { type Loader, loaderThread, type ThreadedRowSourceOptions } from './threaded-row-source.ts';

export interface LoaderPoolOptions extends ThreadedRowSourceOptions, Pick<LoaderLayout, 'threads'> {
  readonly rowBytes: number;
  /** Provides the samples if some are not on this machine. */
  readonly remote?: SampleReader | undefined;
}

/** Some samples of a block, and their positions in it. */
interface Part extends InputBlock {
  readonly positions: readonly number[];
}

type LoadParts = (refs: readonly SampleRef[], following: readonly SampleRef[]) => Promise<Part>[];
type LoaderOf = (ref: SampleRef) => Loader;

/** Maximum number of samples that wait for their download. */
const downloadsMax = 32;

/** Opens a pool that uses all CPU cores of this process, and returns the prefetch depth that keeps it busy. */
export function gpuLoader(
  options: Omit<LoaderPoolOptions, keyof LoaderLayout>,
): RowSource & Pick<LoaderLayout, 'blocksAhead'> {
  const { blocksAhead, ...layout } = loaderLayout({
    ...options,
    modality: modalityOf(options.task),
    cores: usableCpuCores(),
  });
  return { ...loaderPool({ ...options, ...layout }), blocksAhead };
}

export function loaderPool({ threads, rowBytes, remote, manifest, onBad, ...options }: LoaderPoolOptions): RowSource {
  const { blockSize } = options;
  const report = reportingOnce(onBad);
  let serialized: Uint8Array | undefined;
  const loaderOptions = () => {
    serialized ??= inSharedMemory(writeManifest(manifest));
    return { ...options, manifest: serialized };
  };
  const loaders = Array.from({ length: threads }, () => loaderThread(loaderOptions, report));
  const loaderOf: LoaderOf = (ref) => loaders[threadOf(ref, threads)] as Loader;
  const loadParts = remote ? remoteParts(remote, manifest, loaderOf) : localParts(loaderOf);
  return {
    async loadBlock(refs, following = []) {
      const parts = await Promise.all(loadParts(refs, following));
      const whole = parts.find(({ positions }) => positions.length === blockSize);
      if (whole) return { input: whole.input, present: whole.present };
      const [input, present] = [new Uint8Array(blockSize * rowBytes), refs.map(() => false)];
      for (const part of parts) {
        for (const [row, position] of part.positions.entries()) {
          input.set(part.input.subarray(row * rowBytes, (row + 1) * rowBytes), position * rowBytes);
          present[position] = part.present[row] === true;
        }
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

function localParts(loaderOf: LoaderOf): LoadParts {
  return (refs) => {
    const assigned = refs.map(loaderOf);
    return Array.from(new Set(assigned), async (load) => {
      const positions = [...refs.keys()].filter((position) => assigned[position] === load);
      const own = refs.filter((_, position) => assigned[position] === load);
      return { ...(await load({ refs: own, rows: own.length })), positions };
    });
  };
}

/** Passes each sample to its thread as soon as it is downloaded. */
function remoteParts(samples: SampleReader, manifest: DataManifest, loaderOf: LoaderOf): LoadParts {
  const [withMemory, withDownload] = [semaphore(downloadedBytesMax), semaphore(downloadsMax)];
  /** Unread samples of all pending blocks. They are announced again, because expect() replaces its previous list. */
  const unread = new Set<SampleRef>();
  const isOpenable = (ref: SampleRef): boolean => bytesListed(manifest, ref) <= sampleBytesMax;
  const download = async (ref: SampleRef): Promise<Uint8Array<ArrayBuffer> | undefined> => {
    try {
      // A file that is too large is not downloaded: the thread opens it locally, or reports it as a bad sample.
      if (!isOpenable(ref)) return (await samples.fileOf(ref)) === null ? new Uint8Array() : undefined;
      // The reader keeps its bytes, so the thread receives a copy.
      return new Uint8Array(await samples.read(ref));
    } finally {
      unread.delete(ref);
    }
  };
  return (refs, following) => {
    for (const ref of refs) unread.add(ref);
    samples.expect([...unread, ...following].filter(isOpenable));
    return refs.map((ref, position) =>
      withMemory(bytesListed(manifest, ref) || assumedBytes, async () => {
        const content = await withDownload(1, () => download(ref));
        return { ...(await loaderOf(ref)({ refs: [ref], rows: 1, content })), positions: [position] };
      }),
    );
  };
}

function inSharedMemory(bytes: Uint8Array): Uint8Array {
  const shared = new Uint8Array(new SharedArrayBuffer(bytes.length));
  shared.set(bytes);
  return shared;
}
