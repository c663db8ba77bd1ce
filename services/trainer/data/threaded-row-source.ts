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
import { type Numbered, requestThread } from './request-thread.ts';
import type { RowSource, RowSourceOptions, UnreadableSample } from './row-source.ts';

/** The resolved job settings that the loader thread needs for decoding. */
interface Settled extends Omit<ResolvedSamples, 'warnings'> {
  readonly task: ResolvedJob['task'];
  /** The cache folder for video durations; absent if they are not cached. */
  readonly cacheDirectory?: string | undefined;
  /** Concurrent ffmpeg runs, which decoding-shells.ts reads from the thread's data. Default: one per core. */
  readonly decoders?: number;
}

export interface LoaderOptions extends Settled, Pick<RowSourceOptions, 'root' | 'seed' | 'blockSize'> {
  /** The serialized manifest. */
  readonly manifest: Uint8Array;
}

export interface LoadRequest {
  readonly refs: readonly SampleRef[];
  /** Number of rows to return; those beyond `refs` are zero. */
  readonly rows: number;
  /** The downloaded file, in a request for one sample. It is transferred to the thread. */
  readonly content?: Uint8Array<ArrayBuffer> | undefined;
}

type LoadReply = InputBlock | { readonly code: string; readonly message: string };

/** The bad samples of a block come before the block. */
export type FromLoader = { readonly bad: readonly UnreadableSample[] } | Numbered<LoadReply>;

export type Loader = (request: LoadRequest) => Promise<InputBlock>;

export interface ThreadedRowSourceOptions extends Omit<LoaderOptions, 'manifest'> {
  readonly manifest: DataManifest;
  readonly onBad: RowSourceOptions['onBad'];
}

export function threadedRowSource({ manifest, onBad, ...options }: ThreadedRowSourceOptions): RowSource {
  const load = loaderThread(() => ({ ...options, manifest: writeManifest(manifest) }), onBad);
  return { loadBlock: (refs) => load({ refs, rows: options.blockSize }) };
}

/** The thread starts with the first request, so a job whose features are all cached never starts it. */
export function loaderThread(options: () => LoaderOptions, onBad: RowSourceOptions['onBad']): Loader {
  const load = requestThread<LoadRequest, LoadReply>(() =>
    startThread(programFile('loading'), { workerData: options() }).on('message', (message: FromLoader) => {
      if ('bad' in message) onBad(message.bad);
    }),
  );
  return async (request) => {
    const reply = await load(request, request.content && [request.content.buffer]);
    if ('code' in reply) throw new ThawError(errorCodeOf(reply.code), reply.message);
    return reply;
  };
}
