// Reads the input samples of an inference request, and returns a reason for each unreadable one.

import { open, readFile, stat } from 'node:fs/promises';
import { isFrameFolder, resolveSample } from '@thaw/common/data/frames/frame-folder.ts';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { type FileRange, readSampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample, TooLong } from '@thaw/common/errors/bad-sample.ts';
import type { Content, FullLengthRow } from '@thaw/tasks/modalities/modality.ts';
import type { Framing } from '@thaw/tasks/modalities/test-views.ts';
import { isUnavailable } from '@thaw/training/data/row-source.ts';
import { borrowFile } from './borrowed-files.ts';
import type { SampleInput, SampleLocation } from './messages.ts';
import type { SizedModels } from './sized-models.ts';

/** Returns the decoded sample, or the reason why it cannot be read. */
export function readSampleInput(models: SizedModels, sample: SampleInput): Promise<FullLengthRow | string> {
  return withContent(models, sample, (bytes, timeRange) => models.read({ bytes, timeRange }));
}

/** A decoded view of a sample, the reason why the sample cannot be read, or the end of a video that is too long. */
export type DecodedView = FullLengthRow | string | { readonly end: number };

export type Framings = readonly (Framing | undefined)[];

/** A sample on this machine. */
export interface LocalSample {
  readonly source: Content;
  readonly timeRange?: TimeRange | undefined;
  /** A longer video is not decoded. */
  readonly secondsMax?: number | undefined;
}

/** Reads the samples of one request. */
export interface ViewQueue {
  /** Returns the views of the next `count` samples. */
  take(count: number): Promise<DecodedView[][]>;
  close(): void;
}

interface ViewBatches extends Pick<LocalSample, 'secondsMax'> {
  readonly framings: Framings;
  readonly batchSize: number;
  /** Without a queue, this thread decodes each batch when it is due. */
  readonly queue?: ViewQueue | undefined;
}

/**
 * Yields the views of the samples in order and in batches. All views of a sample are read at once, also across batches,
 * so that they share a decoder run.
 */
export async function* readViews(
  models: SizedModels,
  samples: readonly SampleInput[],
  { framings, batchSize, queue, secondsMax }: ViewBatches,
): AsyncGenerator<DecodedView[]> {
  const decoder = { opensFiles: models.usual.reader.opensFiles, read: models.read };
  const read = (sample: SampleInput) =>
    sampleViews(sample, framings, (local) => decodeViews(decoder, { ...local, secondsMax }, framings));
  const views: DecodedView[] = [];
  try {
    for (let next = 0; next < samples.length || views.length > 0; ) {
      const count = Math.max(0, Math.ceil((batchSize - views.length) / framings.length));
      views.push(...(await (queue?.take(count) ?? Promise.all(samples.slice(next, next + count).map(read)))).flat());
      next += count;
      yield views.splice(0, batchSize);
    }
  } finally {
    queue?.close();
  }
}

/** Calls `decode` while the sample is on this machine. */
export async function sampleViews(
  sample: SampleInput,
  framings: Framings,
  decode: (local: LocalSample) => Promise<DecodedView[]>,
): Promise<DecodedView[]> {
  const found = await withLocalSample(sample, decode);
  return typeof found === 'string' ? framings.map(() => found) : found;
}

interface ViewDecoder extends Pick<SizedModels, 'read'> {
  readonly opensFiles?: boolean | undefined;
}

export function decodeViews(
  { opensFiles, read }: ViewDecoder,
  { source, ...range }: LocalSample,
  framings: Framings,
): Promise<DecodedView[]> {
  const failed = (thrown: unknown) => (thrown instanceof TooLong ? { end: thrown.end } : reasonOf(thrown));
  return contentOf(source, opensFiles).then(
    (bytes) => Promise.all(framings.map((framing) => read({ bytes, ...range, framing }).catch(failed))),
    (thrown: unknown) => framings.map(() => reasonOf(thrown)),
  );
}

/** Applies `work` to the sample's content, or returns the reason why it cannot be read. */
export function withContent<T>(
  { usual }: Pick<SizedModels, 'usual'>,
  sample: SampleInput,
  work: (content: Content, timeRange?: TimeRange) => Promise<T>,
): Promise<T | string> {
  return withLocalSample(sample, async ({ source, timeRange }) =>
    work(await contentOf(source, usual.reader.opensFiles), timeRange),
  );
}

async function withLocalSample<T>(sample: SampleInput, work: (local: LocalSample) => Promise<T>): Promise<T | string> {
  const [source, timeRange] =
    typeof sample === 'object' && 'video' in sample ? [sample.video, sample.timeRange] : [sample];
  const lease = source instanceof Uint8Array ? null : borrowFile(locationOf(source));
  try {
    return await work({ source: (await lease?.path) ?? source, timeRange });
  } catch (thrown) {
    return reasonOf(thrown);
  } finally {
    lease?.release();
  }
}

function locationOf(source: string | FileRange): SampleLocation {
  if (typeof source === 'string') return { file: source };
  const { file, ...piece } = source;
  return { file, piece };
}

/** Returns the sample's bytes, or its location if the reader opens files itself. Throws on I/O errors. */
async function contentOf(sample: Content, opensFiles = false): Promise<Content> {
  if (sample instanceof Uint8Array) return sample;
  if (typeof sample !== 'string') return opensFiles ? sample : readSampleFile({ ...sample, content: undefined });
  return opensFiles ? openable(sample) : readFile(sample);
}

/** Checks that a file or a folder of frames can be opened, and returns its absolute path. Throws on I/O errors. */
async function openable(file: string): Promise<string> {
  await (await open(file)).close();
  if (!isFrameFolder(file) && (await stat(file)).isDirectory())
    throw Object.assign(new Error('is a folder'), { code: 'EISDIR', syscall: 'read' });
  return resolveSample('.', file);
}

const fileReasons: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  EACCES: 'cannot be read (permission denied)',
  EISDIR: 'is a folder',
};

/** Converts a decoding or file system error to a reason. Any other error is a bug and is rethrown. */
function reasonOf(thrown: unknown): string {
  if (thrown instanceof BadSample) return `cannot be decoded: ${thrown.message}`;
  if (isUnavailable(thrown)) return thrown.message;
  const { code, syscall, message } = thrown as NodeJS.ErrnoException;
  if (code === undefined || (syscall === undefined && !code.startsWith('ERR_FS'))) throw thrown;
  return fileReasons[code] ?? `cannot be read: ${message}`;
}
