// One process of the broadcast benchmark, controlled by its parent: the coordinator's blob service, or a trainer that
// downloads the weights into its own cache, as on a separate host.

import path from 'node:path';
import { pieceBytes } from '@thaw/common/wire/blob-pieces.ts';
import { fetchBlob } from '@thaw/common/wire/client/blob-client.ts';
import { connectBlobs } from '@thaw/common/wire/client/connect.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { createBlobService } from '@thaw/coordinator/adapters/blob-service.ts';
import { diskBlobStore } from '@thaw/coordinator/adapters/blob-store.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { blobCache } from '@thaw/trainer/comms/blobs/blob-cache.ts';
import { openBlobExchange } from '@thaw/trainer/comms/blobs/blob-exchange.ts';

export type BroadcastMember =
  | { readonly role: 'coordinator'; readonly folder: string; readonly megabytes: number }
  | {
      readonly role: 'trainer';
      readonly folder: string;
      readonly index: number;
      readonly address: string;
      readonly digest: string;
      /** Whether to download from other trainers too. */
      readonly fromPeers: boolean;
    };

export type BroadcastOrder = 'start' | 'figures';

export interface BroadcastAnswer {
  readonly address: string;
  readonly digest: string;
  /** Sent by this process so far. */
  readonly egressBytes: number;
  /** Until the weights were in memory. */
  readonly seconds: number;
  readonly cpuSeconds: number;
}

const nothing: BroadcastAnswer = { address: '', digest: '', egressBytes: 0, seconds: 0, cpuSeconds: 0 };
const access = { job: 'bench', certificates: null, token: null, refused: () => undefined };
let egressBytes = 0;
const sent = (bytes: number): void => {
  egressBytes += bytes;
};

async function coordinate({ folder, megabytes }: Extract<BroadcastMember, { role: 'coordinator' }>): Promise<void> {
  const store = diskBlobStore(folder);
  const writer = await store.writer();
  const bytes = megabytes * 1e6;
  const piece = Buffer.alloc(pieceBytes);
  for (let at = 0; at < bytes; at += pieceBytes) {
    piece.writeDoubleLE(at, 0);
    await writer.write(piece.subarray(0, Math.min(pieceBytes, bytes - at)));
  }
  const { digest } = await writer.finish();
  const traffic = { served: sent, stored: () => undefined, failed: () => undefined };
  const service = createBlobService(store, traffic, { monotonic: () => performance.now(), access });
  const server = await startServer('127.0.0.1:0', { ...access, rules: callers }, (one) =>
    one.addService(thawProto().Blobs.service, service),
  );
  serveOrders(async () => nothing);
  say({ ...nothing, address: `127.0.0.1:${server.port}`, digest });
}

async function train({ folder, index, address, digest, fromPeers }: Extract<BroadcastMember, { role: 'trainer' }>) {
  const coordinator = connectBlobs(address);
  const exchange = await openBlobExchange({
    coordinator,
    cache: blobCache(path.join(folder, `trainer-${index}`)),
    incarnation: index.toString(16).padStart(16, '0'),
    name: `trainer-${index}`,
    listen: '127.0.0.1:0',
    access,
    patienceSeconds: () => undefined,
    observer: {
      received: () => undefined,
      served: sent,
      dropped: (peer, reason) => fail(`${peer.name}: ${reason}`),
      unreachable: fail,
    },
  });
  serveOrders(async () => {
    const start = performance.now();
    await (fromPeers ? exchange.fetch(digest) : fetchBlob(coordinator, digest));
    return { ...nothing, seconds: (performance.now() - start) / 1000 };
  });
  say(nothing);
}

function serveOrders(start: () => Promise<BroadcastAnswer>): void {
  process.on('message', (order: BroadcastOrder) => {
    if (order === 'figures') say(nothing);
    else start().then(say, (error: unknown) => fail(String(error)));
  });
}

function say(answer: BroadcastAnswer): void {
  const { user, system } = process.cpuUsage();
  process.send?.({ ...answer, egressBytes, cpuSeconds: (user + system) / 1e6 });
}

function fail(reason: string): never {
  process.stderr.write(`${reason}\n`);
  process.exit(1);
}

const member = JSON.parse(process.argv[2] as string) as BroadcastMember;
await (member.role === 'coordinator' ? coordinate(member) : train(member));
