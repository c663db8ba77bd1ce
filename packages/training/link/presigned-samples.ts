// Keeps presigned URLs for the samples that training downloads next, so that it continues while the coordinator is down.

import type { RetryWindow } from '@thaw/common/wire/client/calls.ts';
import { fetchSamples, type SampleEnd } from '@thaw/common/wire/client/sample-client.ts';
import type { SampleAddress__Output } from '@thaw/proto/gen/thaw/v1/SampleAddress.ts';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import { semaphore } from '../data/semaphore.ts';
import { urlReuseMilliseconds } from './bucket-client.ts';

export interface PresignRequest {
  readonly dataDigest: string;
  readonly set: string;
  readonly rows: readonly number[];
}

export interface PresignedSamples {
  /** Never rejects, because a download requests any URL that is missing. */
  presign(request: PresignRequest): Promise<void>;
  find(sample: { readonly set: string; readonly row: number }): SampleAddress__Output | undefined;
}

/** Decoding this many videos takes a trainer minutes, which covers a restart of the coordinator. */
export const presignedSamplesMax = 4096;
const callRowsMax = 64;

export function presignedSamples(client: SamplesClient, retryWindow: () => RetryWindow): PresignedSamples {
  /** Oldest first. */
  const urls = new Map<string, { readonly address: SampleAddress__Output; readonly until: number }>();
  const oneAtATime = semaphore(1);
  const keep = (key: string, { address }: SampleEnd): void => {
    urls.delete(key);
    if (address) urls.set(key, { address, until: performance.now() + urlReuseMilliseconds });
    if (urls.size > 2 * presignedSamplesMax) urls.delete(urls.keys().next().value as string);
  };
  const request = async ({ dataDigest, set, rows }: PresignRequest): Promise<void> => {
    const receivers = rows.map((row) => ({ row, write() {}, end: (end: SampleEnd) => keep(`${set}/${row}`, end) }));
    while (receivers.length > 0)
      await fetchSamples(client, { dataDigest, set, receivers: receivers.splice(0, callRowsMax) }, retryWindow());
  };
  return {
    presign: (wanted) => oneAtATime(1, () => request(wanted)).catch(() => undefined),
    find({ set, row }) {
      const known = urls.get(`${set}/${row}`);
      return known && performance.now() < known.until ? known.address : undefined;
    },
  };
}
