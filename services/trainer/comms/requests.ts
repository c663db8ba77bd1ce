// Handles the compute thread's requests in the comms thread, records their metrics, and sends the responses.

import { invariant, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import { freeBytes } from '@thaw/common/system/free-bytes.ts';
import { fetchBlob, keepBlob } from '@thaw/common/wire/client/blob-client.ts';
import type { RetryWindow } from '@thaw/common/wire/client/calls.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import { type CommsRequests, type FromComms, type ToComms, transferListOf } from '@thaw/training/link/messages.ts';
import type { TrainerMetrics } from '../metrics.ts';
import type { BlobExchange } from './blobs/blob-exchange.ts';
import type { Session } from './session.ts';

export interface RequestDependencies {
  readonly session: Pick<Session, 'send' | 'takesPart'>;
  readonly blobs: BlobsClient;
  /** Returns the blob exchange; null until this trainer is admitted. */
  readonly exchange: () => Promise<BlobExchange> | null;
  readonly openDownloads: CommsRequests['openDownloads'];
  readonly packs: () => PackStore;
  /** Returns how long to retry while the coordinator is unreachable. */
  readonly patience: () => RetryWindow;
  readonly metrics: Pick<TrainerMetrics, 'fetched' | 'received'>;
}

export function commsRequests(dependencies: RequestDependencies): CommsRequests {
  const { session, blobs, exchange, openDownloads, packs, patience, metrics } = dependencies;

  async function fetchFile(digest: string): Promise<string> {
    const opening = exchange();
    invariant(opening !== null, 'blobs can only be fetched after this trainer is admitted');
    const start = performance.now();
    const file = await (await opening).fetch(digest);
    metrics.fetched((performance.now() - start) / 1000);
    return file;
  }

  async function store(bytes: Uint8Array<ArrayBuffer>) {
    const opening = exchange();
    invariant(opening !== null, 'states can only be stored after this trainer is admitted');
    const stored = await (await opening).store(bytes);
    freeBytes(bytes);
    return stored;
  }

  async function fetch(digest: string): Promise<Uint8Array<ArrayBuffer>> {
    const start = performance.now();
    const bytes = await fetchBlob(blobs, digest, patience());
    metrics.received(bytes.length, 'coordinator');
    metrics.fetched((performance.now() - start) / 1000);
    return bytes;
  }

  return {
    async requestLeave(reason) {
      session.send({ leaving: { reason } });
      return session.takesPart();
    },
    fetch,
    fetchFile,
    openDownloads,
    store,
    keep: (digest) => keepBlob(blobs, digest, patience()),
    listFeatures: (level) => packs().list(level),
    readFeatures: (level, ranges) => packs().read(level, ranges),
    writeFeatures: (level, name, bytes) => packs().write(level, { name, bytes }),
    reserveFeatures: (inUse, bytes) => packs().reserve(inUse, bytes),
  };
}

/** Responds to a request with its result or error. */
export function handleRequest(
  requests: CommsRequests,
  { id, name, given }: Extract<ToComms, { kind: 'request' }>,
  post: (message: FromComms, transfer?: ArrayBuffer[]) => void,
): Promise<void> {
  const work = requests[name] as (...given: readonly unknown[]) => Promise<unknown>;
  return work(...given).then(
    (value) => post({ kind: 'answered', id, value }, transferListOf([value])),
    (thrown: unknown) => {
      const { code, message } = toThawError(thrown);
      post({ kind: 'refused', id, code, message });
    },
  );
}
