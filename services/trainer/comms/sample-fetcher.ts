// Downloads samples that are not on this machine, either from the coordinator or directly from their bucket or web
// server. The coordinator supplies a URL for each sample, since trainers have no credentials. If a direct download
// fails, the sample is requested from the coordinator, which reports the reason if it fails too.

import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import type { RetryWindow } from '@thaw/common/wire/client/blob-client.ts';
import {
  type FetchedSample,
  fetchOrLocate,
  fetchSamples,
  type SampleUrl,
  type WantedSamples,
} from '@thaw/common/wire/client/sample-client.ts';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';

export interface FetcherObserver {
  /** Called when a server cannot be reached; it is not asked again for a minute. */
  unreachable(host: string, reason: string): void;
}

type Fetch = (request: WantedSamples, retryWindow?: RetryWindow) => Promise<readonly FetchedSample[]>;

/** How many samples of a call are read at once. */
const concurrentReadsMax = 16;
const readMilliseconds = 60_000;
const pauseMilliseconds = 60_000;

export function sampleFetcher(client: SamplesClient, observer: FetcherObserver): Fetch {
  let pausedUntil = 0;
  const isReachable = (): boolean => performance.now() >= pausedUntil;
  /** Downloads a sample from its URL. Returns null if it must be requested from the coordinator instead. */
  const readAt = async ({ url, stamp, offset, bytes }: SampleUrl): Promise<Uint8Array<ArrayBuffer> | null> => {
    if (!isReachable()) return null;
    if (offset > 0 && bytes === 0) return new Uint8Array();
    try {
      // Redirects are not followed, because only URLs checked by the coordinator may be requested.
      const response = await fetchExternal(new URL(url), {
        headers: bytes > 0 ? { range: `bytes=${offset}-${offset + bytes - 1}` } : {},
        redirect: 'manual',
        signal: AbortSignal.timeout(readMilliseconds),
      });
      const isUnchanged = stamp === '' || etagStamp(response.headers.get('etag') ?? '') === stamp;
      const isPart = response.status === 206;
      if (response.ok && isUnchanged && isPart === bytes > 0) return new Uint8Array(await response.arrayBuffer());
      await response.body?.cancel();
    } catch (thrown) {
      const { name, message, cause } = thrown as Error;
      // The sample is large or slow to download: fall back to the coordinator for this sample only.
      if (name === 'TimeoutError') return null;
      if (isReachable()) observer.unreachable(new URL(url).host, cause instanceof Error ? cause.message : message);
      pausedUntil = performance.now() + pauseMilliseconds;
    }
    return null;
  };
  return async (request, retryWindow) => {
    const located = await fetchOrLocate(client, { ...request, wantsBytes: !isReachable() }, retryWindow);
    const found: (FetchedSample | null)[] = [];
    const queue = located.entries();
    const work = async (): Promise<void> => {
      for (const [i, one] of queue) found[i] = 'url' in one ? await readAt(one) : one;
    };
    await Promise.all(Array.from({ length: Math.min(concurrentReadsMax, located.length) }, work));
    const missing = [...found.keys()].filter((i) => found[i] === null);
    if (missing.length > 0) {
      const rows = missing.map((i) => request.rows[i] as number);
      const relayed = await fetchSamples(client, { ...request, rows }, retryWindow);
      for (const [i, index] of missing.entries()) found[index] = relayed[i] as FetchedSample;
    }
    return found as FetchedSample[];
  };
}
