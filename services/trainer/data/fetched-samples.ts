// Downloads samples from the coordinator, for a trainer without local data. Requests are batched and concurrent, with
// bounded prefetching. Samples stay in an LRU memory cache, so a small dataset is downloaded only once, and a file is
// downloaded once for all samples in it.

import { columnsOf, fileNameOf, type SetName } from '@thaw/common/data/manifest.ts';
import {
  assumedBytes,
  contentOf,
  requireContent,
  type SamplePosition,
  sampleFile,
} from '@thaw/common/data/sample-file.ts';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Clock, systemClock } from '@thaw/common/system/clock.ts';
import type { FetchedSample } from '@thaw/common/wire/client/sample-client.ts';
import { ReadThroughput } from './read-throughput.ts';
import type { SampleReader, SampleRoot } from './sample-reader.ts';

/** Fetches the samples with the indices `rows` in a split, in order. `isRetry` marks a retry after corrupt data. */
export type FetchRows = (set: SetName, rows: readonly number[], isRetry: boolean) => Promise<readonly FetchedSample[]>;

export interface FetchedSamplesOptions extends SampleRoot {
  readonly fetch: FetchRows;
  readonly limits?: FetchLimits;
  readonly clock?: Pick<Clock, 'monotonic'>;
}

export interface FetchLimits {
  /** Maximum bytes cached or in flight, not counting samples that are being read. */
  readonly windowBytes: number;
  /** Minimum prefetch budget in bytes. With faster reads, the budget is the amount read in the last 1 to 2 seconds. */
  readonly aheadBytes: number;
  /** Prefetching pauses while this many calls are in flight. */
  readonly callsMax: number;
  /** Bytes that one call asks for, unless a single sample has more. */
  readonly callBytes: number;
  /** Maximum number of samples per call. */
  readonly callRows: number;
}

export const defaultFetchLimits: FetchLimits = {
  windowBytes: 64 * 1024 * 1024,
  aheadBytes: 4 * 1024 * 1024,
  callsMax: 4,
  callBytes: 4 * 1024 * 1024,
  callRows: 64,
};

/** Creates a reader for remote samples. Samples are verified against the manifest's digests, if it has any. */
export function fetchedSamples(options: FetchedSamplesOptions): SampleReader {
  return new FetchedSamples(options);
}

interface CachedSample {
  readonly bytes: number;
  readonly sample: Promise<Uint8Array>;
  /** Whether the sample was prefetched and has not been read yet. */
  isAhead: boolean;
}

class FetchedSamples implements SampleReader {
  readonly #options: FetchedSamplesOptions;
  readonly #limits: FetchLimits;
  /** Cached and in-flight samples, least recently read first. */
  readonly #held = new Map<string, CachedSample>();
  #heldBytes = 0;
  /** Bytes of prefetched samples, cached or in flight, that have not been read yet. */
  #aheadBytes = 0;
  #calls = 0;
  readonly #pace: ReadThroughput;
  /** Remaining reads per file, according to the last call to expect(). */
  #expected = new Map<string, number>();
  /** Expected samples that have not been requested yet. */
  #queue: SamplePosition[] = [];

  constructor(options: FetchedSamplesOptions) {
    this.#options = options;
    this.#limits = options.limits ?? defaultFetchLimits;
    const { monotonic } = options.clock ?? systemClock;
    this.#pace = new ReadThroughput(monotonic);
  }

  expect(locations: readonly SamplePosition[]): void {
    this.#expected = new Map();
    this.#queue = [];
    for (const location of locations) {
      const key = this.#keyOf(location);
      const before = this.#expected.get(key) ?? 0;
      this.#expected.set(key, before + 1);
      if (before === 0 && !this.#held.has(key)) this.#queue.push(location);
    }
    for (const [key, cached] of this.#held) if (!this.#expected.has(key)) this.#endAhead(cached);
    this.#fetchAhead();
  }

  async fileOf(): Promise<null> {
    return null;
  }

  async read(location: SamplePosition): Promise<Uint8Array> {
    const key = this.#keyOf(location);
    const cached = this.#held.get(key) ?? this.#ask([location]);
    if (this.#endAhead(cached)) this.#pace.record(cached.bytes);
    try {
      return await this.#checked(location, await cached.sample);
    } finally {
      const left = (this.#expected.get(key) ?? 1) - 1;
      if (left > 0) this.#expected.set(key, left);
      else this.#expected.delete(key);
      if (this.#held.get(key) === cached) {
        this.#held.delete(key);
        this.#held.set(key, cached);
      }
      this.#fetchAhead();
    }
  }

  /**
   * Verifies a sample against the manifest and retries once on a mismatch. The retry fixes corruption in transit, but
   * not a file that has changed at the coordinator.
   */
  async #checked(location: SamplePosition, bytes: Uint8Array): Promise<Uint8Array> {
    const { manifest, root, fetch } = this.#options;
    const sample = sampleFile(manifest, root, location);
    if (sample.content === undefined || contentOf(bytes) === sample.content) return bytes;
    this.#forget(this.#keyOf(location));
    const [again] = await fetch(location.set, [location.index], true);
    const second = requireBytes(again);
    requireContent(sample, second);
    return second;
  }

  /** Clears the sample's prefetch flag and returns its previous value. */
  #endAhead(cached: CachedSample): boolean {
    const { isAhead, bytes } = cached;
    if (isAhead) this.#aheadBytes -= bytes;
    cached.isAhead = false;
    return isAhead;
  }

  #fetchAhead(): void {
    while (this.#calls < this.#limits.callsMax) {
      const locations = this.#nextCall();
      if (locations.length === 0) return;
      this.#ask(locations);
    }
  }

  /** Selects the samples of the next request: all from one split, within the memory limits. */
  #nextCall(): SamplePosition[] {
    const { callBytes, callRows } = this.#limits;
    const locations: SamplePosition[] = [];
    let bytes = 0;
    for (let next = this.#queue[0]; next; next = this.#queue[0]) {
      const sampleBytes = this.#bytesListed(next);
      const isFull =
        locations.length === callRows || bytes + sampleBytes > callBytes || next.set !== (locations[0] ?? next).set;
      if (locations.length > 0 && isFull) break;
      const isCached = this.#held.has(this.#keyOf(next));
      if (!isCached && !(this.#isSoon(bytes, sampleBytes) && this.#makeRoom(bytes + sampleBytes))) break;
      this.#queue.shift();
      if (isCached) continue;
      locations.push(next);
      bytes += sampleBytes;
    }
    return locations;
  }

  /** Whether a sample fits in the prefetch budget after `bytes` more bytes. One sample is always allowed. */
  #isSoon(bytes: number, sampleBytes: number): boolean {
    const before = this.#aheadBytes + bytes;
    return before === 0 || before + sampleBytes <= Math.max(this.#limits.aheadBytes, this.#pace.recentBytes);
  }

  /** Requests and caches these samples, and returns the first one's cache entry. */
  #ask(locations: readonly SamplePosition[]): CachedSample {
    const rows = locations.map(({ index }) => index);
    const response = this.#options.fetch((locations[0] as SamplePosition).set, rows, false);
    this.#calls += 1;
    const ended = (): void => {
      this.#calls -= 1;
      this.#fetchAhead();
    };
    response.then(ended, ended);
    const all = locations.map((location, i): CachedSample => {
      const key = this.#keyOf(location);
      const sample = response.then((samples) => requireBytes(samples[i]));
      const cached = { bytes: this.#bytesListed(location), sample, isAhead: true };
      this.#held.set(key, cached);
      this.#heldBytes += cached.bytes;
      this.#aheadBytes += cached.bytes;
      // The error goes to whoever reads the sample now; a later reader asks again.
      sample.catch(() => this.#forget(key));
      return cached;
    });
    return all[0] as CachedSample;
  }

  /** Evicts samples to make room for `bytes`. Returns false if all remaining samples are still needed. */
  #makeRoom(bytes: number): boolean {
    const { windowBytes } = this.#limits;
    for (const key of this.#held.keys()) {
      if (this.#heldBytes + bytes <= windowBytes) return true;
      if (!this.#expected.has(key)) this.#forget(key);
    }
    return this.#heldBytes + bytes <= windowBytes;
  }

  #forget(key: string): void {
    const cached = this.#held.get(key);
    if (!cached) return;
    this.#heldBytes -= cached.bytes;
    this.#endAhead(cached);
    this.#held.delete(key);
  }

  /** All time ranges of a file have the same key, so the file is downloaded once. */
  #keyOf({ set, index }: SamplePosition): string {
    return fileNameOf(columnsOf(this.#options.manifest, set), index);
  }

  #bytesListed(location: SamplePosition): number {
    const { manifest, root } = this.#options;
    return sampleFile(manifest, root, location).bytes ?? assumedBytes;
  }
}

function requireBytes(sample: FetchedSample | undefined): Uint8Array {
  invariant(sample !== undefined, 'the response has one sample per requested row');
  if (sample instanceof Uint8Array) return sample;
  throw new ThawError(errorCodeOf(sample.code), sample.message);
}
