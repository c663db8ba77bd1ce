// Streams samples from the coordinator. An interrupted call resumes at the same byte. The caller must verify the bytes
// against its manifest's digests.

import type { SamplePart__Output } from '@thaw/proto/gen/thaw/v1/SamplePart.ts';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SamplesChunk__Output } from '@thaw/proto/gen/thaw/v1/SamplesChunk.ts';
import { retry } from '../../errors/retry.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { callRetries, type RetryWindow } from './calls.ts';

export interface WantedSamples {
  /** Digest of the manifest that the rows belong to. */
  readonly dataDigest: string;
  readonly set: string;
  readonly receivers: readonly SampleReceiver[];
  /** Bytes of the first sample that the caller has already. */
  readonly offset?: number;
  /** Whether a sample in a bucket or on a web server is sent as bytes instead of a URL. */
  readonly wantsBytes?: boolean;
  /** The offset at which such a sample is cut off. */
  readonly end?: number | undefined;
}

export interface SampleReceiver {
  /** The sample's index in the split. */
  readonly row: number;
  /** Receives each byte once, in order. The call waits for a returned promise. */
  write(chunk: Uint8Array): unknown;
  end(end: SampleEnd): void;
}

/** A sample's URL, or the coordinator's error from reading it. Both are null after all its bytes. */
export type SampleEnd = Pick<SamplePart__Output, 'address' | 'unreadable'>;

interface Progress {
  /** Number of samples that have ended. */
  ended: number;
  /** The bytes received of the next sample, and its size once a part has stated it. */
  offset: number;
  totalBytes: number | null;
  /** Total bytes received. */
  received: number;
}

/** Fetches the samples in order. Throws BlobNotFound for another dataset, AccessDenied, or CoordinatorLost. */
export function fetchSamples(client: SamplesClient, wanted: WantedSamples, retryWindow?: RetryWindow): Promise<void> {
  const progress: Progress = { ended: 0, offset: wanted.offset ?? 0, totalBytes: null, received: 0 };
  const what = `fetching ${wanted.receivers.length} samples of the ${wanted.set} split`;
  const policy = callRetries(what, retryWindow, () => progress.received);
  return retry(() => fetchFrom(client, wanted, progress), policy);
}

async function fetchFrom(client: SamplesClient, wanted: WantedSamples, progress: Progress): Promise<void> {
  const { dataDigest, set, receivers, wantsBytes = false, end = 0 } = wanted;
  const rows = receivers.slice(progress.ended).map(({ row }) => row);
  const call = client.fetch({ dataDigest, set, rows, offset: progress.offset, wantsBytes, end });
  try {
    for await (const { parts } of call as AsyncIterable<SamplesChunk__Output>) {
      for (const part of parts) await take(part, wanted, progress);
    }
  } finally {
    call.cancel();
  }
  const missing = receivers.length - progress.ended;
  if (missing === 0) return;
  throw new ThawError('ProtocolViolation', `the call ended with ${missing} of its samples missing`);
}

async function take(part: SamplePart__Output, { set, receivers }: WantedSamples, progress: Progress): Promise<void> {
  const { row, totalBytes, isOpenEnded, data, unreadable, address } = part;
  const receiver = receivers[progress.ended];
  const end = progress.offset + data.length;
  const hasSize = !unreadable && !address && !isOpenEnded;
  if (hasSize) progress.totalBytes ??= totalBytes;
  if (row !== receiver?.row || (hasSize && (end > totalBytes || totalBytes !== progress.totalBytes))) {
    const found = `found ${end} of ${totalBytes} bytes of row ${row} of the ${set} split`;
    throw new ThawError('ProtocolViolation', `${found}; expected row ${receiver?.row}, and no more bytes than it has`);
  }
  if (data.length > 0) await receiver.write(data);
  progress.offset = end;
  progress.received += data.length;
  if (isOpenEnded || (hasSize && end < totalBytes)) return;
  receiver.end({ address, unreadable });
  progress.ended += 1;
  progress.offset = 0;
  progress.totalBytes = null;
}
