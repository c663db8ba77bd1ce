// The Blobs gRPC service. Trainers download blobs from any offset and upload them in chunks, which the coordinator
// hashes again. The service also tracks which trainers have each blob.

import { type ServerReadableStream, type ServerUnaryCall, type sendUnaryData, status } from '@grpc/grpc-js';
import { addressOf, hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { pieceDigests } from '@thaw/common/wire/blob-pieces.ts';
import { callRetries } from '@thaw/common/wire/client/calls.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import { fetchChunks } from '@thaw/common/wire/client/fetch-pieces.ts';
import { withPeer } from '@thaw/common/wire/client/peer-client.ts';
import { errorStatus, unaryHandler } from '@thaw/common/wire/server/error-status.ts';
import { type FetchCall, sendChunks } from '@thaw/common/wire/server/send-chunks.ts';
import type { BlobPeer__Output } from '@thaw/proto/gen/thaw/v1/BlobPeer.ts';
import type { BlobsClient, BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { HoldReply } from '@thaw/proto/gen/thaw/v1/HoldReply.ts';
import type { HoldRequest__Output } from '@thaw/proto/gen/thaw/v1/HoldRequest.ts';
import type { KeepReply } from '@thaw/proto/gen/thaw/v1/KeepReply.ts';
import type { KeepRequest__Output } from '@thaw/proto/gen/thaw/v1/KeepRequest.ts';
import type { LocateReply } from '@thaw/proto/gen/thaw/v1/LocateReply.ts';
import type { LocateRequest__Output } from '@thaw/proto/gen/thaw/v1/LocateRequest.ts';
import type { PullRequest__Output } from '@thaw/proto/gen/thaw/v1/PullRequest.ts';
import type { StoreChunk__Output } from '@thaw/proto/gen/thaw/v1/StoreChunk.ts';
import type { StoreReply } from '@thaw/proto/gen/thaw/v1/StoreReply.ts';
import type { BlobStore, StoredBlob } from '@thaw/results/output-folder/blob-store.ts';
import { type BlobHolders, createBlobHolders, type Holder } from '../runtime/blob-holders.ts';

export interface BlobTraffic {
  served(bytes: number): void;
  stored(bytes: number): void;
  /** Called when a write fails, for example on a full disk or without permission. */
  failed(error: Error): void;
}

export interface BlobServiceOptions {
  /** Monotonic time in milliseconds. */
  readonly monotonic: () => number;
  /** Certificates and token for downloading blobs from trainers. */
  readonly access: ClientAccess;
}

/** Maximum number of digests in a Hold request. */
const storedDigestsMax = 64;

export function createBlobService(
  store: BlobStore,
  traffic: BlobTraffic,
  { monotonic, access }: BlobServiceOptions,
): BlobsHandlers {
  const holders = createBlobHolders();
  const digestsOfPieces = memoizedPieceDigests(store);
  return {
    Fetch: (call) => void fetch(call, store, traffic),
    Store: (call, reply) => void receive(call, reply, store, traffic),
    Pull: (call, reply) => void pull(call, reply, { store, traffic, access }),
    Keep: unaryHandler(async (call: ServerUnaryCall<KeepRequest__Output, KeepReply>) => {
      return { isThere: await store.keep(call.request.digest) };
    }),
    Locate: unaryHandler(async (call: ServerUnaryCall<LocateRequest__Output, LocateReply>) => {
      const { digest, caller, failed } = call.request;
      const totalBytes = await store.verify(digest);
      const digests = await digestsOfPieces(digest);
      const { holder, isLocal } = resolvePeer(call, caller);
      const source = holders.locate(digest, holder, { failed, now: monotonic(), isLocal });
      return { totalBytes, pieceDigests: digests, source };
    }),
    Hold: unaryHandler(async (call: ServerUnaryCall<HoldRequest__Output, HoldReply>) => {
      await hold(call, { store, holders, monotonic });
      return {};
    }),
  };
}

/** Returns a memoized function that computes the digests of a blob's pieces. */
function memoizedPieceDigests(store: BlobStore): (digest: string) => Promise<Buffer> {
  const known = new Map<string, Promise<Buffer>>();
  return (digest) => {
    const before = known.get(digest);
    if (before) return before;
    const digests = pieceDigests(store.stream(digest, 0));
    known.set(digest, digests);
    digests.catch(() => known.delete(digest));
    return digests;
  };
}

interface HoldContext {
  readonly store: BlobStore;
  readonly holders: BlobHolders;
  readonly monotonic: () => number;
}

/** Records which blobs a trainer has. Blobs that are not in this store belong to other runs and are ignored. */
async function hold(
  call: ServerUnaryCall<HoldRequest__Output, HoldReply>,
  { store, holders, monotonic }: HoldContext,
): Promise<void> {
  const { holder, stored, fetching } = call.request;
  if (stored.length + fetching.length > storedDigestsMax) {
    const found = `found ${stored.length + fetching.length} digests`;
    throw new ThawError('ProtocolViolation', `${found} in a Hold request; expected at most ${storedDigestsMax}`);
  }
  const known: string[] = [];
  for (const digest of stored) if (await store.has(digest)) known.push(digest);
  holders.hold(resolvePeer(call, holder).holder, { stored: known, fetching, now: monotonic() });
}

/** Resolves the address at which other trainers can reach a trainer. The host defaults to the source of the call. */
function resolvePeer(
  call: { getPeer(): string },
  advertised: BlobPeer__Output | null,
): { readonly holder: Holder; readonly isLocal: boolean } {
  if (!advertised) throw new ThawError('ProtocolViolation', 'the blob request does not identify the calling trainer');
  const callerHost = hostIn(call.getPeer());
  const host = hostIn(advertised.address) || callerHost;
  const port = advertised.address.slice(advertised.address.lastIndexOf(':') + 1);
  const { incarnation, name } = advertised;
  const address = addressOf(host, port);
  return { holder: { incarnation, name, address, isLoopback: isLoopback(host) }, isLocal: isLoopback(callerHost) };
}

/** Extracts the host from `host:port` or `[host]:port`, with an optional `ipv4:` or `ipv6:` prefix. */
function hostIn(address: string): string {
  return hostOf(address.replace(/^ipv[46]:/, '')).replace(/^::ffff:/, '');
}

async function fetch(call: FetchCall, store: BlobStore, traffic: BlobTraffic): Promise<void> {
  const { digest } = call.request;
  try {
    const totalBytes = await store.verify(digest);
    await sendChunks(call, { totalBytes, data: (offset) => store.stream(digest, offset), sent: traffic.served });
  } catch (thrown) {
    call.emit('error', errorStatus(thrown));
  }
}

async function receive(
  call: ServerReadableStream<StoreChunk__Output, StoreReply>,
  reply: sendUnaryData<StoreReply>,
  store: BlobStore,
  traffic: BlobTraffic,
): Promise<void> {
  try {
    const { digest, bytes } = await store.write(async (append) => {
      for await (const { data } of call as AsyncIterable<StoreChunk__Output>) await append(data);
      if (call.cancelled) throw new ThawError('Cancelled', 'the upload was cancelled');
    });
    traffic.stored(bytes);
    reply(null, { digest, bytes });
  } catch (thrown) {
    const error = toThawError(thrown);
    if (error.code === 'StorageFailed') traffic.failed(error);
    reply(errorStatus(thrown));
  }
}

interface PullContext {
  readonly store: BlobStore;
  readonly traffic: BlobTraffic;
  readonly access: ClientAccess;
}

/**
 * Downloads a blob from the trainer that offers it. After any failure except a storage error, the trainer must upload
 * it.
 */
async function pull(
  call: ServerUnaryCall<PullRequest__Output, StoreReply>,
  reply: sendUnaryData<StoreReply>,
  { store, traffic, access }: PullContext,
): Promise<void> {
  const { name, holder: advertised } = call.request;
  try {
    const { holder, isLocal } = resolvePeer(call, advertised);
    const { address, isLoopback: isHidden } = holder;
    if (isHidden && !isLocal) throw new ThawError('TrainerLost', `${address} is reachable only from its own machine`);
    const stored = await pullBlob(store, { address, name }, access);
    traffic.stored(stored.bytes);
    reply(null, stored);
  } catch (thrown) {
    const error = toThawError(thrown);
    if (error.code !== 'StorageFailed') return reply({ code: status.FAILED_PRECONDITION, details: error.message });
    traffic.failed(error);
    reply(errorStatus(error));
  }
}

interface OfferedBlob {
  /** The trainer's address as host:port. */
  readonly address: string;
  /** Name under which the trainer serves the blob. The digest is unknown until the transfer ends. */
  readonly name: string;
}

/**
 * Downloads a blob from a trainer into the store. Pulling is faster than an upload: the flow-control window of a Node
 * gRPC server is only 64 KiB per round trip, while a client's is a hundred times larger. It resumes
 * after a broken connection. Throws StorageFailed or the connection error.
 */
function pullBlob(store: BlobStore, { address, name }: OfferedBlob, access: ClientAccess): Promise<StoredBlob> {
  let offset = 0;
  const policy = callRetries(`downloading from ${address}`, {}, () => offset);
  return store.write((append) => {
    const pull = async (client: BlobsClient): Promise<void> => {
      for await (const { data } of fetchChunks(client, { digest: name, offset })) {
        await append(data);
        offset += data.length;
      }
    };
    const attempt = () =>
      withPeer(address, access, pull).catch((thrown: unknown) => {
        if (offset > 0 || thrown instanceof ThawError) throw thrown;
        // A trainer that was never reached is not tried again.
        throw new ThawError('TrainerLost', `cannot download from ${address}: ${toThawError(thrown).message}`);
      });
    return retry(attempt, policy);
  });
}
