// Decodes blocks of samples into rows of bytes, augmenting training samples. Several samples are read concurrently,
// overlapping with compute. A sample with undecodable content is marked bad and reported once. Other failures, such as
// a file that cannot be opened, are retried and then fail this trainer. A file that changed since the dataset was
// indexed is an error.

import type { MessagePort } from 'node:worker_threads';
import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { columnsOf, type DataManifest, fileIdentityOf, type SetName, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { readSampleFile, requireOpenable, sampleFile, sampleStamp } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { withRetries } from '@thaw/common/errors/with-retries.ts';
import type { Content, RowReader } from '@thaw/common/modalities/modality.ts';
import { readConcurrency } from '@thaw/common/modalities/read-concurrency.ts';
import type { InputBlock, LoadBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import { detectChanges } from './detect-changes.ts';
import { type RequestDownloads, type SampleLease, withLeases } from './lease-channel.ts';
import { localSamples, type SampleReader } from './sample-reader.ts';
import { semaphore } from './semaphore.ts';

export interface UnreadableSample {
  readonly set: SetName;
  readonly id: string;
  readonly reason: string;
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

  const decode = async ({ refs, rows }: RowRequest, leases: readonly SampleLease[]): Promise<InputBlock> => {
    const input = new Uint8Array(rows * rowBytes);
    const reasons = new Map<number, string>();
    const sizes = refs.map((ref) => bytesListed(manifest, ref));
    const slotsPerSample = Math.ceil(slots / readConcurrency(reader, sizes));
    let hasFailed = false;
    const loadRow = async (ref: SampleRef, row: number): Promise<void> => {
      const lease = leases[row];
      try {
        // A sample takes no slot while it waits, because its download may need the room that decoding others frees.
        const downloaded = lease ? await lease.path : null;
        await withSlots(slotsPerSample, async () => {
          if (!hasFailed) input.set(await loadSample(options, ref, downloaded), row * rowBytes);
        });
      } catch (thrown) {
        if (thrown instanceof BadSample) return void reasons.set(row, thrown.message);
        hasFailed = true;
        throw thrown;
      } finally {
        lease?.release();
      }
    };
    await Promise.all(refs.map(loadRow));
    const bad = new Map<string, UnreadableSample>();
    for (const [row, { set, index }] of refs.entries()) {
      const reason = reasons.get(row);
      const id = columnsOf(manifest, set).ids.at(index) as string;
      if (reason !== undefined) bad.set(`${set}/${id}`, { set, id, reason });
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
      load({ refs, rows: blockSize, port: requestDownloads?.([refs], following)[0] }),
  };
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

async function loadSample(options: SampleOptions, ref: SampleRef, downloaded: string | null): Promise<Uint8Array> {
  const { manifest, root, reader, lengths, seed } = options;
  const { set, index, view, framing } = ref;
  const bytes = await openSample(options, ref, downloaded);
  const retryOptions = {
    code: 'Internal',
    what: `${sampleFile(manifest, root, ref).file} cannot be decoded here, for a reason unrelated to its content`,
    isFinal: (thrown: unknown) => thrown instanceof BadSample,
  } as const;
  const columns = columnsOf(manifest, set);
  const id = columns.ids.at(index) as string;
  const timeRange = ref.window?.timeRange ?? timeRangeOf(columns, index);
  const { secondsOf } = reader;
  const fileSeconds = secondsOf && (await lengths?.of(fileIdentityOf(columns, index), () => secondsOf(bytes)));
  return withRetries(retryOptions, () =>
    reader.read({ bytes, timeRange, fileSeconds, framing }, set === 'train' ? viewStream(seed, view, id) : null),
  ).catch(async (thrown: unknown) => {
    // ffmpeg cannot tell a download that was deleted from a corrupt video, and only the latter may be skipped.
    if (downloaded !== null) await sampleStamp({ file: downloaded, bytes: undefined, content: undefined });
    throw thrown;
  });
}

/** A file's size according to the manifest; 0 if the manifest has no sizes. */
function bytesListed(manifest: DataManifest, { set, index }: SampleRef): number {
  return columnsOf(manifest, set).byteLengths[index] ?? 0;
}

/** Wraps `onBad` so that it receives each sample once, and no empty list. */
export function reportingOnce(onBad: RowSourceOptions['onBad']): RowSourceOptions['onBad'] {
  const reported = new Set<string>();
  return (samples) => {
    const fresh = samples.filter(({ set, id }) => !reported.has(`${set}/${id}`));
    for (const { set, id } of fresh) reported.add(`${set}/${id}`);
    if (fresh.length > 0) onBad(fresh);
  };
}
