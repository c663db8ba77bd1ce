// Decodes blocks of samples into rows of bytes, augmenting training samples. Several samples are read concurrently,
// overlapping with compute. A sample with undecodable content or an unavailable object is marked bad and reported once.
// Other failures, such as a file that cannot be opened, are retried and then fail this trainer. A local file that
// changed since the dataset was indexed is an error.

import type { MessagePort } from 'node:worker_threads';
import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { columnsOf, type DataManifest, fileIdentityOf, type SetName, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { readSampleFile, requireOpenable, sampleFile, sampleStamp } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { readRetries } from '@thaw/common/errors/read-retries.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Content, RowReader } from '@thaw/tasks/modalities/modality.ts';
import { readConcurrency } from '@thaw/tasks/modalities/read-concurrency.ts';
import type { InputBlock, LoadBlock } from '../cache/input-level.ts';
import { type SampleRef, takesAugmentation } from '../cache/level.ts';
import { detectChanges } from './detect-changes.ts';
import { type RequestDownloads, type SampleLease, withLeases } from './lease-channel.ts';
import { localSamples, type SampleReader } from './sample-reader.ts';
import { semaphore } from './semaphore.ts';
import { type ReservedView, siblingsOf, type ViewOutcome, viewBuffer } from './view-buffer.ts';

export interface UnreadableSample {
  readonly set: SetName;
  readonly id: string;
  readonly reason: string;
  /** Set only if the sample's object is unavailable, so that cached copies of it must be skipped too. */
  readonly index?: number;
}

export interface RowSourceOptions {
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly root: string;
  /** Reads the local samples; by default from the files below `root`. */
  readonly samples?: SampleReader;
  /** Absent if all samples are local. */
  readonly requestDownloads?: RequestDownloads | undefined;
  readonly reader: RowReader;
  /** A cache of file durations; absent if the process reads only a few samples. */
  readonly lengths?: DurationCache | undefined;
  readonly seed: number;
  readonly blockSize: number;
  /** Called with the bad samples of a block that were not reported before, if there are any. */
  readonly onBad: (samples: readonly UnreadableSample[]) => void;
}

export interface RowSource {
  /** Reads a block of samples; rows beyond `refs` are zero. */
  loadBlock: LoadBlock;
}

/** A block, or a part of one. */
export interface RowRequest {
  readonly refs: readonly SampleRef[];
  /** Number of rows to return; those beyond `refs` are zero. */
  readonly rows: number;
  /** Views of the same samples in later blocks. A reader that opens files decodes them now, in the same run. */
  readonly siblings?: readonly SampleRef[];
  /** The channel that lends the downloaded files of `refs`; absent if all samples are local. */
  readonly port?: MessagePort | undefined;
}

/** Creates a RowSource that decodes in the calling thread. */
export function createRowSource(
  given: RowSourceOptions,
): RowSource & { load(request: RowRequest): Promise<InputBlock> } {
  const options = { ...given, samples: given.samples ?? detectChanges(localSamples(given), given) };
  const { reader, blockSize, manifest, requestDownloads } = options;
  const { rowBytes } = reader;
  const reportOnce = reportingOnce(options.onBad);
  /** Limits the reads of all pending blocks together. A block with large samples takes more slots for each. */
  const slots = readConcurrency(reader, []);
  const withSlots = semaphore(slots);
  const buffer = viewBuffer(rowBytes);

  const decode = async (request: RowRequest, leases: readonly SampleLease[]): Promise<InputBlock> => {
    const { refs, siblings = [] } = request;
    const input = new Uint8Array(request.rows * rowBytes);
    const reasons = new Map<number, Error>();
    const sizes = refs.map((ref) => bytesListed(manifest, ref));
    const slotsPerSample = Math.ceil(slots / readConcurrency(reader, sizes));
    const reserved: ReservedView[] = [];
    let hasFailed = false;
    const store = (row: number, outcome: ViewOutcome | undefined): void => {
      if (outcome instanceof BadSample) reasons.set(row, outcome);
      else if (outcome) input.set(outcome, row * rowBytes);
    };
    /** Loads rows that are views of one sample. */
    const loadRows = async (rows: readonly number[]): Promise<void> => {
      const views = rows.map((row) => refs[row] as SampleRef);
      const taken = views.map(buffer.take);
      const later = reader.opensFiles && taken.includes(undefined) ? buffer.reserve(siblingsOf(views, siblings)) : [];
      reserved.push(...later);
      try {
        // A sample takes no slot while it waits, because its download may need the room that decoding others frees.
        const [downloaded = null] = await Promise.all(rows.map((row) => leases[row]?.path));
        const buffered = await Promise.all(taken);
        for (const [i, row] of rows.entries()) store(row, buffered[i]);
        const unread = rows.filter((_, i) => !buffered[i]);
        if (unread.length === 0) return;
        const wanted = [...unread.map((row) => refs[row] as SampleRef), ...later.map(({ ref }) => ref)];
        const outcomes = await withSlots(slotsPerSample, async () =>
          hasFailed ? [] : loadViews(options, wanted, downloaded),
        );
        for (const [i, row] of unread.entries()) store(row, outcomes[i]);
        for (const [i, { settle }] of later.entries()) settle(outcomes[unread.length + i]);
      } catch (thrown) {
        if (!isUnavailable(thrown)) {
          hasFailed = true;
          throw thrown;
        }
        for (const row of rows) reasons.set(row, thrown);
      } finally {
        for (const row of rows) leases[row]?.release();
      }
    };
    await Promise.all(rowGroups(refs, reader).map(loadRows)).finally(() => {
      // After a failure, later blocks read their views themselves.
      for (const { settle } of reserved) settle(undefined);
    });
    const bad = new Map<string, UnreadableSample>();
    for (const [row, { set, index, window }] of refs.entries()) {
      const [error, { ids, videos }] = [reasons.get(row), columnsOf(manifest, set)];
      const id = ids.at(index) as string;
      if (isUnavailable(error)) bad.set(`${set}/${id}`, { set, id, reason: error.message, index });
      // Only the determinism check reads a long video's chunk as one clip. Training reads its windows.
      else if (error && (window || !videos)) bad.set(`${set}/${id}`, { set, id, reason: error.message });
    }
    reportOnce([...bad.values()]);
    return { input, present: refs.map((_, row) => !reasons.has(row)) };
  };

  const load = (request: RowRequest): Promise<InputBlock> =>
    request.port
      ? withLeases(request.port, request.refs.length, (leases) => decode(request, leases))
      : decode(request, []);
  return {
    load,
    loadBlock: (refs, following = []) =>
      load({
        refs,
        rows: blockSize,
        siblings: siblingsOf(refs, following),
        port: requestDownloads?.([refs], following)[0],
      }),
  };
}

/** Groups the rows that are read together: the views of a video, which share a decoder run. */
function rowGroups(refs: readonly SampleRef[], { opensFiles }: RowReader): number[][] {
  const keyOf = (row: number): string | number => {
    const { set, index, window } = refs[row] as SampleRef;
    return opensFiles && !window ? `${set}/${index}` : row;
  };
  return [...groupBy([...refs.keys()], keyOf).values()];
}

type SampleOptions = RowSourceOptions & { readonly samples: SampleReader };

/** Returns the sample's file to a reader that opens files itself, and otherwise its bytes. */
async function openSample(
  { manifest, samples, reader }: SampleOptions,
  ref: SampleRef,
  downloaded: string | null,
): Promise<Content> {
  if (reader.opensFiles) return downloaded ?? samples.fileOf(ref);
  requireOpenable(bytesListed(manifest, ref));
  return downloaded === null
    ? samples.read(ref)
    : readSampleFile({ file: downloaded, bytes: undefined, content: undefined });
}

/** Reads views of one sample. All reads start in the same turn of the event loop, so the decoder can merge them. */
async function loadViews(
  options: SampleOptions,
  views: readonly SampleRef[],
  downloaded: string | null,
): Promise<ViewOutcome[]> {
  const { manifest, root, reader, lengths, seed } = options;
  const ref = views[0] as SampleRef;
  const { set, index } = ref;
  const retryOptions = {
    code: 'Internal',
    what: `${sampleFile(manifest, root, ref).file} cannot be decoded here, for a reason unrelated to its content`,
    isFinal: (thrown: unknown) => thrown instanceof BadSample,
  } as const;
  const columns = columnsOf(manifest, set);
  const id = columns.ids.at(index) as string;
  const timeRange = ref.window?.timeRange ?? timeRangeOf(columns, index);
  const { secondsOf } = reader;
  try {
    const bytes = await openSample(options, ref, downloaded);
    const fileSeconds = secondsOf && (await lengths?.of(fileIdentityOf(columns, index), () => secondsOf(bytes)));
    const read = ({ view, framing }: SampleRef): Promise<ViewOutcome> =>
      retry(
        () =>
          reader.read(
            { bytes, timeRange, fileSeconds, framing },
            takesAugmentation({ set, view }) ? viewStream(seed, view, id) : null,
          ),
        readRetries(retryOptions),
      ).catch(async (thrown: unknown) => {
        // ffmpeg cannot tell a download that was deleted from a corrupt video, and only the latter may be skipped.
        if (downloaded !== null) await sampleStamp({ file: downloaded, bytes: undefined, content: undefined });
        return requireBadSample(thrown);
      });
    return await Promise.all(views.map(read));
  } catch (thrown) {
    return views.map(() => requireBadSample(thrown));
  }
}

export function isUnavailable(thrown: unknown): thrown is ThawError {
  return thrown instanceof ThawError && thrown.code === 'SampleUnavailable';
}

/** Rethrows any other error. */
function requireBadSample(thrown: unknown): BadSample {
  if (thrown instanceof BadSample) return thrown;
  throw thrown;
}

/** A file's size according to the manifest; 0 if the manifest has no sizes. */
function bytesListed(manifest: DataManifest, { set, index }: SampleRef): number {
  return columnsOf(manifest, set).byteLengths[index] ?? 0;
}

/** Wraps `onBad` so that it receives each sample once, and no empty list. */
export function reportingOnce(onBad: RowSourceOptions['onBad']): RowSourceOptions['onBad'] {
  const reported = new Set<string>();
  const keyOf = ({ set, id, index }: UnreadableSample): string => `${set}/${index}/${id}`;
  return (samples) => {
    const fresh = samples.filter((sample) => !reported.has(keyOf(sample)));
    for (const sample of fresh) reported.add(keyOf(sample));
    if (fresh.length > 0) onBad(fresh);
  };
}
