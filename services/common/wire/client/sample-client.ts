// Fetches samples from the coordinator. An interrupted call resumes at the same byte. The caller must verify the bytes
// against its manifest's digests.

import type { SamplePart__Output } from '@thaw/proto/gen/thaw/v1/SamplePart.ts';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SamplesChunk__Output } from '@thaw/proto/gen/thaw/v1/SamplesChunk.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { type RetryWindow, retried } from './blob-client.ts';

export interface WantedSamples {
  /** Digest of the manifest that the rows belong to. */
  readonly dataDigest: string;
  readonly set: string;
  /** The samples' indices in the split. */
  readonly rows: readonly number[];
}

/** A URL from which a sample can be read for an hour. */
export interface SampleUrl {
  readonly url: string;
  /** The file stamp that the server's ETag must match; empty if unknown. */
  readonly stamp: string;
  /** The sample's byte range in the file. A length of 0 means the whole file. */
  readonly offset: number;
  readonly bytes: number;
}

/** A sample's bytes, or the coordinator's error from reading it. */
export type FetchedSample = Uint8Array<ArrayBuffer> | { readonly code: string; readonly message: string };

interface Progress {
  /** The results that have been received completely, in request order. */
  readonly whole: (FetchedSample | SampleUrl)[];
  /** The partially received sample that follows those in `whole`. */
  part: Uint8Array<ArrayBuffer> | null;
  partBytes: number;
  /** Total bytes received. */
  received: number;
}

/**
 * Fetches samples in the order of `rows`. Throws BlobNotFound for another dataset, AccessDenied, or CoordinatorLost.
 */
export async function fetchSamples(
  client: SamplesClient,
  wanted: WantedSamples,
  patience: RetryWindow = {},
): Promise<readonly FetchedSample[]> {
  return (await fetchOrLocate(client, { ...wanted, wantsBytes: true }, patience)) as readonly FetchedSample[];
}

/**
 * Like fetchSamples(), but samples in a bucket or on a web server may be returned as URLs, unless `wantsBytes` is set.
 */
export async function fetchOrLocate(
  client: SamplesClient,
  wanted: WantedSamples & { readonly wantsBytes: boolean },
  { patienceSeconds }: RetryWindow = {},
): Promise<readonly (FetchedSample | SampleUrl)[]> {
  const progress: Progress = { whole: [], part: null, partBytes: 0, received: 0 };
  await retried(`fetching ${wanted.rows.length} samples of the ${wanted.set} split`, {
    attempt: () => fetchFrom(client, wanted, progress),
    received: () => progress.received,
    patienceSeconds,
  });
  return progress.whole;
}

async function fetchFrom(
  client: SamplesClient,
  wanted: Parameters<typeof fetchOrLocate>[1],
  progress: Progress,
): Promise<void> {
  const rows = wanted.rows.slice(progress.whole.length);
  const call = client.fetch({ ...wanted, rows, offset: progress.partBytes });
  try {
    for await (const { parts } of call as AsyncIterable<SamplesChunk__Output>) {
      for (const part of parts) take(part, wanted, progress);
    }
  } finally {
    call.cancel();
  }
  const missing = wanted.rows.length - progress.whole.length;
  if (missing === 0) return;
  throw new ThawError('ProtocolViolation', `the call ended with ${missing} of its samples missing`);
}

function take(part: SamplePart__Output, wanted: WantedSamples, progress: Progress): void {
  const { row, totalBytes, data, unreadable, address } = part;
  const end = progress.partBytes + data.length;
  const expected = wanted.rows[progress.whole.length];
  progress.part ??= new Uint8Array(totalBytes);
  const fits = unreadable !== null || address !== null || (end <= totalBytes && progress.part.length === totalBytes);
  if (row !== expected || !fits) {
    const found = `found ${end} of ${totalBytes} bytes of row ${row} of the ${wanted.set} split`;
    throw new ThawError('ProtocolViolation', `${found}; expected row ${expected}, and no more bytes than it has`);
  }
  progress.part.set(data, progress.partBytes);
  progress.partBytes = end;
  progress.received += data.length;
  if (!unreadable && !address && end < totalBytes) return;
  progress.whole.push(unreadable ?? address ?? progress.part);
  progress.part = null;
  progress.partBytes = 0;
}
