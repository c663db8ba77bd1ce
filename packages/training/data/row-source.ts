// Decodes blocks of samples into rows of bytes, augmenting training samples. Several samples are read concurrently,
// overlapping with compute. A sample with undecodable content or an unavailable object is marked bad and reported.
// Other failures, such as a file that cannot be opened, are retried and then fail this trainer. A local file that
// changed since the dataset was indexed is an error.

import type { MessagePort } from 'node:worker_threads';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { columnsOf, type SetName } from '@thaw/common/data/manifest.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { RowReader } from '@thaw/tasks/modalities/modality.ts';
import { readConcurrency } from '@thaw/tasks/modalities/read-concurrency.ts';
import type { InputBlock, LoadBlock } from '../cache/input-level.ts';
import { isCopyRef, type Row, type SampleRef } from '../cache/level.ts';
import { detectChanges } from './detect-changes.ts';
import { type RequestDownloads, type SampleLease, withLeases } from './lease-channel.ts';
import { bytesListed, loadViews, type ViewOptions } from './load-views.ts';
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

export interface RowSourceOptions extends Omit<ViewOptions, 'samples'> {
  /** Reads the local samples; by default from the files below `root`. */
  readonly samples?: SampleReader;
  /** Absent if all samples are local. */
  readonly requestDownloads?: RequestDownloads | undefined;
  readonly blockSize: number;
  /** Called with a block's unavailable samples and its newly found corrupt ones, if there are any. */
  readonly onBad: (samples: readonly UnreadableSample[]) => void;
}

export interface RowSource {
  /** Reads a block of samples; rows beyond `refs` are zero. */
  loadBlock: LoadBlock;
}

/** A block, or a part of one. */
export interface RowRequest {
  readonly refs: readonly SampleRef[];
  readonly copies?: readonly (Row | undefined)[];
  /** Number of rows to return; those beyond `refs` are zero. */
  readonly rows: number;
  /** Views of the same samples in later blocks. A reader that opens files decodes them now, in the same run. */
  readonly siblings?: readonly SampleRef[];
  /** The channel that lends the downloaded files of readingFiles(); absent if all samples are local. */
  readonly port?: MessagePort | undefined;
}

/** Creates a RowSource that decodes in the calling thread. */
export function createRowSource(
  given: RowSourceOptions,
): RowSource & { load(request: RowRequest): Promise<InputBlock> } {
  const options = { ...given, samples: given.samples ?? detectChanges(localSamples(given), given) };
  const { reader, blockSize, manifest, requestDownloads } = options;
  const reportOnce = reportingOnce(options.onBad);
  /** Limits the reads of all pending blocks together. A block with large samples takes more slots for each. */
  const slots = readConcurrency(reader, []);
  const withSlots = semaphore(slots);
  const buffer = viewBuffer(reader.rowBytes);

  const decode = async (request: RowRequest, leases: readonly (SampleLease | undefined)[]): Promise<InputBlock> => {
    const { refs, siblings = [], copies = [] } = request;
    const rowBytes = rowBytesOf(refs, reader);
    const input = new Uint8Array(request.rows * rowBytes);
    const reasons = new Map<number, Error>();
    const sizes = readingFiles(refs, copies).map((ref) => bytesListed(manifest, ref));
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
      const copy = copies[rows[0] as number];
      if (copy === 'bad') return;
      // The buffer holds only views of originals.
      const taken = !copy && !views.some(isCopyRef) ? views.map(buffer.take) : [];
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
          hasFailed ? [] : loadViews(options, { views: wanted, downloaded, copy }),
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
    await Promise.all(rowGroups(request, reader).map(loadRows)).finally(() => {
      // After a failure, later blocks read their views themselves.
      for (const { settle } of reserved) settle(undefined);
    });
    reportOnce(unreadableSamples(options, refs, reasons));
    return { input, present: refs.map((_, row) => !reasons.has(row) && copies[row] !== 'bad') };
  };

  const load = (request: RowRequest): Promise<InputBlock> => {
    if (!request.port) return decode(request, []);
    const rows = readingFiles([...request.refs.keys()], request.copies);
    const byRow = (leases: readonly SampleLease[]) => request.refs.map((_, row) => leases[rows.indexOf(row)]);
    return withLeases(request.port, rows.length, (leases) => decode(request, byRow(leases)));
  };
  return {
    load,
    loadBlock: (refs, following = [], copies = []) =>
      load({
        refs,
        copies,
        rows: blockSize,
        siblings: siblingsOf(refs, following),
        port: requestDownloads?.([readingFiles(refs, copies)], following)[0],
      }),
  };
}

/** The rows that need their sample's file. */
export function readingFiles<T>(rows: readonly T[], copies: RowRequest['copies'] = []): T[] {
  return rows.filter((_, row) => !copies[row]);
}

/** A block has either views or compact copies. */
export function rowBytesOf(
  refs: readonly SampleRef[],
  { rowBytes, copies }: Pick<RowReader, 'rowBytes' | 'copies'>,
): number {
  return copies && refs.some(isCopyRef) ? copies.rowBytes : rowBytes;
}

/** Groups the rows that are read together: the views of a video, which share a decoder run. */
function rowGroups({ refs, copies = [] }: RowRequest, { opensFiles }: RowReader): number[][] {
  const keyOf = (row: number): string | number => {
    const { set, index, window } = refs[row] as SampleRef;
    return opensFiles && !window && !copies[row] ? `${set}/${index}` : row;
  };
  return [...groupBy([...refs.keys()], keyOf).values()];
}

function unreadableSamples(
  { manifest }: ViewOptions,
  refs: readonly SampleRef[],
  reasons: ReadonlyMap<number, Error>,
): UnreadableSample[] {
  const bad = new Map<string, UnreadableSample>();
  for (const [row, { set, index, window, isOptional }] of refs.entries()) {
    if (isOptional) continue;
    const [error, { ids, videos }] = [reasons.get(row), columnsOf(manifest, set)];
    const id = ids.at(index) as string;
    if (isUnavailable(error)) bad.set(`${set}/${id}`, { set, id, reason: error.message, index });
    // Only the determinism check reads a long video's chunk as one clip. Training reads its windows.
    else if (error && (window || !videos)) bad.set(`${set}/${id}`, { set, id, reason: error.message });
  }
  return [...bad.values()];
}

export function isUnavailable(thrown: unknown): thrown is ThawError {
  return thrown instanceof ThawError && thrown.code === 'SampleUnavailable';
}

/** Wraps `onBad` so that it receives each corrupt sample once, and no empty list. An object can be denied repeatedly. */
export function reportingOnce(onBad: RowSourceOptions['onBad']): RowSourceOptions['onBad'] {
  const reported = new Set<string>();
  const keyOf = ({ set, id }: UnreadableSample): string => `${set}/${id}`;
  return (samples) => {
    const fresh = samples.filter((sample) => sample.index !== undefined || !reported.has(keyOf(sample)));
    for (const sample of fresh) if (sample.index === undefined) reported.add(keyOf(sample));
    if (fresh.length > 0) onBad(fresh);
  };
}
