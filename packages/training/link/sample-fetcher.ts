// Fetches the samples that are not on this machine. The coordinator sends the bytes of its own files, and a presigned
// URL for a file in a bucket or on a web server. It also relays such a file if this trainer has no route to the server
// or is refused, because it can follow redirects, renew credentials and explain the refusal.

import { setImmediate as turn } from 'node:timers/promises';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { reasonOf } from '@thaw/common/network/fetch-failure.ts';
import { isPermanent, ServerBusy } from '@thaw/common/network/request-retries.ts';
import type { RetryWindow } from '@thaw/common/wire/client/calls.ts';
import { fetchSamples, type SampleEnd } from '@thaw/common/wire/client/sample-client.ts';
import type { SampleAddress__Output } from '@thaw/proto/gen/thaw/v1/SampleAddress.ts';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import { semaphore } from '../data/semaphore.ts';
import { type BucketClient, CredentialsExpired, type DownloadTry } from './bucket-client.ts';
import type { PresignedSamples } from './presigned-samples.ts';

export interface WantedSample {
  readonly dataDigest: string;
  readonly set: string;
  readonly row: number;
  /** The wanted bytes of a sample that has a URL. Default: all. */
  readonly part?: { readonly offset: number; readonly bytes: number };
  /** Receives each byte once, in order. */
  readonly write: (chunk: Uint8Array) => unknown;
}

/** Throws the error that reading a local file would give, or BucketUnavailable. */
export type FetchSample = (sample: WantedSample) => Promise<void>;

export interface FetcherOptions {
  readonly client: SamplesClient;
  /** Returns how long to retry while the coordinator is unreachable. */
  readonly retryWindow: () => RetryWindow;
  readonly presigned?: Pick<PresignedSamples, 'find'>;
  readonly bucket: Pick<BucketClient, 'download'>;
  /** Called when only the coordinator reaches the server, which is then not asked directly for a minute. */
  readonly onUnreachable: (reason: string) => void;
  readonly onFetched: (bytes: number) => void;
}

/** Limits on the calls to the coordinator. Relayed files have a limit of their own, because they may stall. */
const callsMax = 4;
const callRowsMax = 64;
const relaysMax = 4;
const relayMilliseconds = 60_000;
/** A server that has not answered for this long may be unreachable only from this node. */
const routeLostMilliseconds = 20_000;

export function sampleFetcher(options: FetcherOptions): FetchSample {
  const [request, routeOf] = [batchedRequests(options), routes(options)];

  const download = (sample: WantedSample, { url, stamp, offset, bytes }: SampleAddress__Output): Promise<void> => {
    const locate = async (isRetry: boolean): Promise<string> => {
      if (!isRetry) return url;
      const address = await request(sample);
      invariant(address !== null, 'a sample that had a URL still has one');
      return address.url;
    };
    return options.bucket.download(locate, {
      offset: offset + (sample.part?.offset ?? 0),
      bytes: sample.part?.bytes ?? (offset === 0 && bytes === 0 ? undefined : bytes),
      stamp: stamp || undefined,
      write: sample.write,
      route: routeOf(sample, stamp !== ''),
    });
  };

  return async (wanted) => {
    let bytes = 0;
    const write = (chunk: Uint8Array): unknown => {
      bytes += chunk.length;
      return wanted.write(chunk);
    };
    const sample = { ...wanted, write };
    const address = options.presigned?.find(sample) ?? (await request(sample));
    if (address) await download(sample, address);
    options.onFetched(bytes);
  };
}

interface PendingSample extends WantedSample {
  resolve(end: SampleEnd): void;
  reject(reason: unknown): void;
}

/** Requests a sample's URL, or else its bytes. Samples that are requested together share a call. */
function batchedRequests({ client, retryWindow }: FetcherOptions) {
  const withCall = semaphore(callsMax);
  /** The newest batch, until its call starts. */
  let open: PendingSample[] = [];

  const call = async ({ dataDigest, set }: WantedSample, batch: readonly PendingSample[]): Promise<void> => {
    await turn();
    if (open === batch) open = [];
    const receivers = batch.map(({ row, write, resolve }) => ({ row, write, end: resolve }));
    await fetchSamples(client, { dataDigest, set, receivers }, retryWindow()).catch((thrown: unknown) => {
      for (const { reject } of batch) reject(thrown);
    });
  };

  return (sample: WantedSample): Promise<SampleAddress__Output | null> =>
    new Promise<SampleEnd>((resolve, reject) => {
      if (open[0]?.set !== sample.set || open.length === callRowsMax) {
        const batch: PendingSample[] = [];
        open = batch;
        void withCall(1, () => call(sample, batch));
      }
      open.push({ ...sample, resolve, reject });
    }).then(addressOf);
}

/** Chooses between the server and the coordinator for each try. */
function routes({ client, retryWindow, onUnreachable }: FetcherOptions) {
  const withRelay = semaphore(relaysMax);
  /** Once the server has been reached, its failures are outages, which must not move the traffic to the coordinator. */
  let hasRoute = false;
  let silentSince: number | null = null;
  let relayedUntil = 0;
  const isRelayed = (): boolean => !hasRoute && performance.now() < relayedUntil;

  const relay = ({ dataDigest, set, row, part }: WantedSample, { received, write }: DownloadTry): Promise<unknown> =>
    withRelay(1, () =>
      new Promise<SampleEnd>((end, reject) => {
        const remainder = { offset: (part?.offset ?? 0) + received(), end: part && part.offset + part.bytes };
        const wanted = { dataDigest, set, receivers: [{ row, write, end }], ...remainder, wantsBytes: true };
        fetchSamples(client, wanted, retryWindow()).catch(reject);
      }).then(addressOf),
    );

  return (sample: WantedSample, hasStamp: boolean) =>
    async (attempt: DownloadTry): Promise<unknown> => {
      if (isRelayed()) return relay(sample, attempt);
      const before = attempt.received();
      const failure = await attempt.direct().catch((thrown: Error) => thrown);
      const hasReceived = attempt.received() > before;
      const hasReply = !failure || hasReceived || failure instanceof ServerBusy || isPermanent(failure);
      silentSince = hasReply ? null : (silentSince ?? performance.now());
      const isRouteLost = silentSince !== null && performance.now() - silentSince > routeLostMilliseconds;
      hasRoute = hasReceived || (hasRoute && !isRouteLost);
      if (!failure) return;
      if (isRefusal(failure, hasStamp)) return relay(sample, attempt);
      if (hasRoute || isPermanent(failure)) throw failure;
      await relay(sample, attempt);
      if (hasRoute || isRelayed()) return;
      relayedUntil = performance.now() + relayMilliseconds;
      return onUnreachable(reasonOf(failure));
    };
}

/** Without a stamp, the coordinator could not confirm that a file has changed, and would send the rest of the new one. */
function isRefusal(error: Error, hasStamp: boolean): boolean {
  if (!(error instanceof ThawError)) return error instanceof CredentialsExpired;
  return error.code === 'SourceNotFound' || (hasStamp && error.code === 'DataInvalid');
}

/** Throws if the coordinator could not read the sample. */
function addressOf({ address, unreadable }: SampleEnd): SampleAddress__Output | null {
  if (!unreadable) return address;
  const { code, message, isTransient } = unreadable;
  throw isTransient ? new Error(message) : new ThawError(errorCodeOf(code), message);
}
