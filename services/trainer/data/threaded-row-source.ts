// Loads blocks in a separate thread, for samples that are slow to decode. The output equals that of createRowSource()
// for local files.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import type { ResolvedSamples } from '@thaw/common/modalities/modality.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import type { InputBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import type { RowSource, RowSourceOptions, UnreadableSample } from './row-source.ts';

/** The resolved job settings that the loader thread needs for decoding. */
interface Settled extends Omit<ResolvedSamples, 'warnings'> {
  readonly task: ResolvedJob['task'];
  readonly cacheDirectory: string;
}

export interface LoaderOptions extends Settled, Pick<RowSourceOptions, 'root' | 'seed' | 'blockSize'> {
  /** The serialized manifest. */
  readonly manifest: Uint8Array;
}

export interface LoadRequest {
  readonly id: number;
  readonly refs: readonly SampleRef[];
  /** The samples that will be requested next, for prefetching. */
  readonly following: readonly SampleRef[];
}

/** The bad samples of a block come before the block. */
export type FromLoader =
  | { readonly bad: readonly UnreadableSample[] }
  | ({ readonly id: number } & (InputBlock | { readonly code: string; readonly message: string }));

interface Waiting {
  resolve(block: InputBlock): void;
  reject(reason: Error): void;
}

type ThreadedRowSourceOptions = Omit<LoaderOptions, 'manifest'> & {
  readonly manifest: DataManifest;
  readonly onBad: RowSourceOptions['onBad'];
};

/** The thread starts with the first block, so a job whose features are all cached never starts it. */
export function threadedRowSource(options: ThreadedRowSourceOptions): RowSource {
  let started: RowSource | undefined;
  return {
    loadBlock(refs, following) {
      started ??= startLoader(options);
      return started.loadBlock(refs, following);
    },
  };
}

function startLoader({ manifest, onBad, ...options }: ThreadedRowSourceOptions): RowSource {
  const data: LoaderOptions = { ...options, manifest: writeManifest(manifest) };
  const thread = startThread(programFile('loading'), { workerData: data });
  const waiting = new Map<number, Waiting>();
  let lastRequestId = 0;
  let failure: Error | null = null;
  const fail = (reason: Error): void => {
    failure ??= reason;
    for (const { reject } of waiting.values()) reject(failure);
    waiting.clear();
  };
  thread.on('message', (message: FromLoader) => {
    if ('bad' in message) return onBad(message.bad);
    const waiter = waiting.get(message.id);
    waiting.delete(message.id);
    if (waiting.size === 0) thread.unref();
    if ('code' in message) waiter?.reject(new ThawError(errorCodeOf(message.code), message.message));
    else waiter?.resolve(message);
  });
  thread.on('error', fail).on('exit', () => fail(new Error('the data loader thread has exited')));
  return {
    loadBlock(refs, following = []) {
      return new Promise((resolve, reject) => {
        if (failure) return reject(failure);
        lastRequestId += 1;
        waiting.set(lastRequestId, { resolve, reject });
        // The thread keeps the process from ending, but only while it reads.
        thread.ref();
        thread.postMessage({ id: lastRequestId, refs, following } satisfies LoadRequest);
      });
    },
  };
}
