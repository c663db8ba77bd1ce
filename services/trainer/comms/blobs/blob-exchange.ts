// Peer-to-peer distribution of cached blobs. A blob is read from this host's cache, or else downloaded once for all
// trainers on the host, preferably from other trainers, and is then served to peers. The cached blobs are advertised
// periodically, so the coordinator may lose that list or be replaced.

import { addressOf, hostOf, isWildcardHost } from '@thaw/common/environment/address.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { BlobPeer__Output } from '@thaw/proto/gen/thaw/v1/BlobPeer.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { BlobCache } from './blob-cache.ts';
import { type DropReason, download } from './download.ts';
import { type GrowingBlob, growingBlob } from './growing-blob.ts';
import { onePerHost } from './one-per-host.ts';
import { type PeerAccess, serveBlobs } from './serve-blobs.ts';
import { type StateUploader, stateUploader } from './state-uploader.ts';

export interface BlobExchangeOptions {
  readonly coordinator: BlobsClient;
  readonly cache: BlobCache;
  readonly incarnation: string;
  readonly name: string;
  /** Address, host:port, at which blobs are served; port 0 is any free one. */
  readonly listen: string;
  readonly access: PeerAccess;
  /** How many seconds to wait for an unreachable coordinator. */
  readonly patienceSeconds: () => number | undefined;
  readonly observer: BlobObserver;
}

export interface BlobObserver {
  /** Called with the number of bytes received. `from` is null if the coordinator sent them. */
  received(bytes: number, from: string | null): void;
  served(bytes: number): void;
  /** Called when a download gives up on a peer that disconnected or sent corrupt data. */
  dropped(peer: BlobPeer__Output, reason: DropReason, message: string): void;
  /**
   * Called when the coordinator cannot pull states from this trainer. They are pushed instead, which is slower on
   * high-latency links.
   */
  unreachable(reason: string): void;
}

export interface BlobExchange {
  /**
   * Returns the path of a verified blob, downloading it if necessary. Throws BlobNotFound, BlobCorrupt, StorageFailed
   * and CoordinatorLost.
   */
  fetch(digest: string): Promise<string>;
  /** Stores a state at the coordinator. Throws BlobCorrupt, StorageFailed, AccessDenied and CoordinatorLost. */
  readonly store: StateUploader['store'];
  close(): Promise<void>;
}

const advertiseMilliseconds = 10_000;
const advertisedBlobsMax = 32;
/** Closing does not wait for calls in progress; their clients switch to another source. */
const closingMilliseconds = 0;

/** A download in progress, which peers can already read. */
interface Growing {
  readonly blob: GrowingBlob;
  readonly totalBytes: number;
}

export async function openBlobExchange(options: BlobExchangeOptions): Promise<BlobExchange> {
  const { coordinator, cache, incarnation, name, listen, access, patienceSeconds, observer } = options;
  const cachedDigests = new Set<string>();
  const growing = new Map<string, Growing>();
  const server = await serveBlobs(listen, access, {
    fileOf: (digest) => (cachedDigests.has(digest) ? cache.fileOf(digest) : null),
    growing: (digest) => growing.get(digest) ?? null,
    offered: (blob) => states.offered(blob),
    sent: observer.served,
  });
  const self = { incarnation, name, address: advertisedAddress(listen, server.port) };
  const states = stateUploader({ coordinator, self, patienceSeconds, unreachable: observer.unreachable });
  const advertise = (): void => {
    const advertisement = {
      holder: self,
      stored: [...cachedDigests].slice(-advertisedBlobsMax),
      fetching: [...growing.keys()],
    };
    if (advertisement.stored.length + advertisement.fetching.length === 0) return;
    // A failure does not matter, because the list is sent again.
    coordinator.hold(advertisement, () => undefined);
  };
  const advertiseTimer = setInterval(advertise, advertiseMilliseconds);

  const downloadToCache = async (digest: string): Promise<void> => {
    const blob = await growingBlob({ part: cache.partOf(digest), file: cache.fileOf(digest) });
    try {
      await download(digest, blob, {
        coordinator,
        self,
        access,
        patienceSeconds: patienceSeconds(),
        received: (bytes, peer) => observer.received(bytes, peer?.name ?? null),
        dropped: observer.dropped,
        located: (totalBytes) => growing.set(digest, { blob, totalBytes }),
      });
    } catch (thrown) {
      const error = toThawError(thrown);
      await blob.abandon(error.message);
      throw error;
    } finally {
      growing.delete(digest);
    }
  };

  return {
    store: states.store,
    async fetch(digest) {
      if (await cache.verify(digest)) return markCached(digest);
      const isDone = (): Promise<boolean> => cache.has(digest);
      await onePerHost(`${cache.fileOf(digest)}.lock`, { isDone, work: () => downloadToCache(digest) });
      if (await cache.verify(digest)) return markCached(digest);
      throw new ThawError('BlobCorrupt', `${cache.fileOf(digest)} does not match its digest after being written`);
    },
    async close() {
      clearInterval(advertiseTimer);
      await server.close(closingMilliseconds);
    },
  };

  function markCached(digest: string): string {
    cachedDigests.add(digest);
    advertise();
    return cache.fileOf(digest);
  }
}

/**
 * The address to advertise. With a wildcard listen address, the host is left empty and the coordinator fills in the
 * source address of the calls.
 */
function advertisedAddress(listen: string, port: number): string {
  const host = hostOf(listen);
  return addressOf(isWildcardHost(host) ? '' : host, port);
}
