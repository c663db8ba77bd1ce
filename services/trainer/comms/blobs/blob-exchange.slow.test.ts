// Uses real gRPC servers and files on loopback: a coordinator's blob service, and trainers with separate caches (as on
// separate hosts) that vanish, send wrong data or get disconnected.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Server } from '@grpc/grpc-js';
import { collectGarbage } from '@thaw/common/system/collect-garbage.ts';
import { pieceBytes } from '@thaw/common/wire/blob-pieces.ts';
import { connectBlobs } from '@thaw/common/wire/client/connect.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { createBlobService } from '@thaw/coordinator/adapters/blob-service.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { noBlobs } from '@thaw/coordinator/testing/no-blobs.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { freePorts } from '../../../../test/support/free-ports.ts';
import { mountSmallDisk } from '../../../../test/support/small-disk.ts';
import { cuttingWire } from '../../../../test/support/wires.ts';
import { blobCache } from './blob-cache.ts';
import { type BlobExchange, openBlobExchange } from './blob-exchange.ts';
import { download } from './download.ts';
import { growingBlob } from './growing-blob.ts';
import type { PeerAccess } from './serve-blobs.ts';

const jobToken = 'the token of the job';

function accessWith(token: string): PeerAccess {
  return { job: '01TEST', certificates: null, token };
}

/** Ends with half a piece. */
function someBytes(pieces: number): Buffer {
  const seed = createHash('sha256').update('blob').digest();
  const bytes = Buffer.alloc(pieces * pieceBytes - pieceBytes / 2);
  for (let at = 0, word = seed.readUInt32LE(0); at < bytes.length; at += 4) {
    word = (Math.imul(word, 1664525) + 1013904223) >>> 0;
    bytes.writeUInt32LE(word, at);
  }
  return bytes;
}

interface Origin {
  readonly service: BlobsHandlers;
  readonly digest: string;
  /** Bytes that the coordinator has sent. */
  egress(): number;
}

async function coordinatorWith(
  context: TestContext,
  bytes: Uint8Array,
): Promise<Origin & { readonly address: string }> {
  const origin = await originOf(context, bytes);
  return { ...origin, address: await serving(context, origin.service) };
}

async function originOf(context: TestContext, bytes: Uint8Array): Promise<Origin> {
  const store = diskBlobStore(path.join(await temporaryFolder(context), 'blobs'));
  const digest = await store.put(bytes);
  let egress = 0;
  const served = (sent: number): void => {
    egress += sent;
  };
  const traffic = { served, stored: () => undefined, failed: () => undefined };
  const service = createBlobService(store, traffic, { monotonic: () => 0, access: openAccess });
  return { service, digest, egress: () => egress };
}

async function serving(context: TestContext, handlers: BlobsHandlers): Promise<string> {
  const add = (server: Server): void => server.addService(thawProto().Blobs.service, handlers);
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules: callers }, add);
  context.after(() => server.close(0));
  return `127.0.0.1:${server.port}`;
}

interface Trainer extends Pick<BlobExchange, 'close'> {
  /** The bytes of the file that the exchange gives. */
  fetch(digest: string): Promise<Buffer>;
  readonly cacheFolder: string;
  /** `name: reason`, of each one that was dropped. */
  readonly dropped: string[];
  /** Bytes received, by sender. */
  readonly received: Map<string, number>;
}

interface TrainerOptions {
  readonly cacheFolder?: string;
  readonly token?: string;
}

async function trainerOf(
  context: TestContext,
  [coordinator, index]: readonly [address: string, index: number],
  { cacheFolder, token = jobToken }: TrainerOptions = {},
): Promise<Trainer> {
  const folder = cacheFolder ?? (await temporaryFolder(context));
  const dropped: string[] = [];
  const received = new Map<string, number>();
  const client = connectBlobs(coordinator);
  const exchange = await openBlobExchange({
    coordinator: client,
    cache: blobCache(folder),
    incarnation: index.toString(16).padStart(16, '0'),
    name: `trainer-${index}`,
    listen: '127.0.0.1:0',
    access: accessWith(token),
    patienceSeconds: () => undefined,
    observer: {
      received: (bytes, from) =>
        received.set(from ?? 'coordinator', (received.get(from ?? 'coordinator') ?? 0) + bytes),
      served: () => undefined,
      dropped: (peer, reason) => dropped.push(`${peer.name}: ${reason}`),
      unreachable: () => undefined,
    },
  });
  context.after(async () => {
    await exchange.close();
    client.close();
  });
  const fetch = async (digest: string): Promise<Buffer> => readFile(await exchange.fetch(digest));
  return { ...exchange, fetch, cacheFolder: folder, dropped, received };
}

test('the coordinator sends a blob only once when eight trainers fetch the blob at the same time', async (context) => {
  const bytes = someBytes(4);
  const { address, digest, egress } = await coordinatorWith(context, bytes);
  const trainers = await Promise.all(Array.from({ length: 8 }, (_, i) => trainerOf(context, [address, i])));
  const fetched = await Promise.all(trainers.map((trainer) => trainer.fetch(digest)));
  for (const found of fetched) assert.ok(bytes.equals(found));
  assert.equal(egress(), bytes.length);
  assert.deepEqual(
    trainers.flatMap(({ dropped }) => dropped),
    [],
  );
});

test('a joining trainer can download a blob from a peer that cached it before a restart', async (context) => {
  const bytes = someBytes(3);
  const { address, digest, egress } = await coordinatorWith(context, bytes);
  const first = await trainerOf(context, [address, 1]);
  await first.fetch(digest);
  await first.close();
  const again = await trainerOf(context, [address, 2], { cacheFolder: first.cacheFolder });
  assert.ok(bytes.equals(await again.fetch(digest)));
  assert.deepEqual([...again.received], []);
  const joiner = await trainerOf(context, [address, 3]);
  assert.ok(bytes.equals(await joiner.fetch(digest)));
  assert.equal(egress(), bytes.length);
});

test('trainers on one host fetch a blob once and leave no temporary files', async (context) => {
  const bytes = someBytes(3);
  const { address, digest, egress } = await coordinatorWith(context, bytes);
  const cacheFolder = await temporaryFolder(context);
  const trainers = await Promise.all([1, 2, 3].map((i) => trainerOf(context, [address, i], { cacheFolder })));
  for (const found of await Promise.all(trainers.map((trainer) => trainer.fetch(digest)))) {
    assert.ok(bytes.equals(found));
  }
  assert.equal(egress(), bytes.length);
  const all = trainers.flatMap(({ received }) => [...received.values()]);
  assert.deepEqual(all, [bytes.length]);
  assert.deepEqual(await readdir(cacheFolder), [digest.replace(':', '-')]);
});

async function until(happened: () => boolean): Promise<void> {
  while (!happened()) await new Promise((resolve) => setImmediate(resolve));
}

test('a blob download continues from the coordinator if the peer that was serving the blob disconnects', async (context) => {
  const bytes = someBytes(6);
  const begun = 4 * pieceBytes;
  const { digest, service, egress } = await originOf(context, bytes);
  let calls = 0;
  const stalled: BlobsHandlers = {
    ...service,
    Fetch: (call) => {
      calls += 1;
      if (calls > 1) return service.Fetch(call);
      for (let offset = 0; offset < begun; offset += pieceBytes) {
        call.write({ offset, data: bytes.subarray(offset, offset + pieceBytes), totalBytes: bytes.length });
      }
    },
  };
  const address = await serving(context, stalled);
  const [one, two, three] = await Promise.all([1, 2, 3].map((i) => trainerOf(context, [address, i])));
  assert.ok(one && two && three);
  void one.fetch(digest).catch(() => null);
  await until(() => one.received.size > 0);
  const second = two.fetch(digest);
  await until(() => two.received.get('trainer-1') === begun);
  const third = three.fetch(digest);
  await until(() => three.received.get('trainer-2') === begun);
  await one.close();
  for (const found of await Promise.all([second, third])) assert.ok(bytes.equals(found));
  assert.deepEqual(
    [...two.received],
    [
      ['trainer-1', begun],
      ['coordinator', bytes.length - begun],
    ],
  );
  assert.deepEqual([...three.received], [['trainer-2', bytes.length]]);
  assert.equal(egress(), bytes.length - begun);
  assert.deepEqual([two.dropped, three.dropped], [['trainer-1: lost'], []]);
});

test('an interrupted blob download resumes without fetching completed pieces again', async (context) => {
  const bytes = someBytes(6);
  const { address, digest } = await coordinatorWith(context, bytes);
  for (const seed of [1, 2]) {
    const trainer = await trainerOf(context, [await cuttingWire(context, address, seed), seed]);
    assert.ok(bytes.equals(await trainer.fetch(digest)), `seed ${seed}`);
    const received = [...trainer.received.values()].reduce((sum, of) => sum + of, 0);
    assert.equal(received, bytes.length, `seed ${seed}: pieces were fetched twice`);
    await trainer.close();
  }
});

/** Advertises the blob at that address. */
function claims(coordinator: string, address: string, digest: string): Promise<void> {
  const client = connectBlobs(coordinator);
  const holder = { incarnation: 'f'.repeat(16), name: 'claimant', address };
  return new Promise((resolve, reject) => {
    client.hold({ holder, stored: [digest], fetching: [] }, (error) => {
      client.close();
      if (error) reject(error);
      else resolve();
    });
  });
}

test('a peer that is unreachable or sends wrong, excess or no bytes is reported and dropped', async (context) => {
  const bytes = someBytes(3);
  const damaged = Buffer.from(bytes);
  damaged[pieceBytes + 7] = (damaged[pieceBytes + 7] as number) ^ 1;
  const send = (data: Buffer, offset = 0): BlobsHandlers => ({
    ...noBlobs,
    Fetch: (call) => {
      call.write({ offset: call.request.offset + offset, data: data.subarray(call.request.offset) });
      call.end();
    },
  });
  const cases: readonly [what: string, handlers: BlobsHandlers | null, reason: string, kept: number][] = [
    ['one bit flipped in the second piece', send(damaged), 'damaged', pieceBytes],
    ['more than there is', send(Buffer.concat([bytes, bytes])), 'damaged', 0],
    ['another offset', send(bytes, 1), 'damaged', 0],
    ['nothing', send(Buffer.alloc(0)), 'damaged', 0],
    ['nobody there', null, 'lost', 0],
  ];
  for (const [what, handlers, reason, kept] of cases) {
    const { address, digest, egress } = await coordinatorWith(context, bytes);
    await claims(address, handlers ? await serving(context, handlers) : `127.0.0.1:${await freePorts()}`, digest);
    const trainer = await trainerOf(context, [address, 1]);
    assert.ok(bytes.equals(await trainer.fetch(digest)), what);
    assert.deepEqual(trainer.dropped, [`claimant: ${reason}`], what);
    assert.equal(egress(), bytes.length - kept, what);
  }
});

test('a trainer does not serve blobs to a peer with the wrong job token', async (context) => {
  const bytes = someBytes(2);
  const { address, digest, egress } = await coordinatorWith(context, bytes);
  await (await trainerOf(context, [address, 1])).fetch(digest);
  const stranger = await trainerOf(context, [address, 2], { token: 'cd'.repeat(8) });
  await stranger.fetch(digest);
  assert.deepEqual(stranger.dropped, ['trainer-1: lost']);
  assert.equal(egress(), 2 * bytes.length);
});

test('a full disk is reported with its path, and leaves no partial file', async (context) => {
  const folder = path.join(await temporaryFolder(context), 'small');
  const disk = await mountSmallDisk(folder, 2);
  if (!disk) return context.skip('this user may not mount a small disk');
  try {
    const { address, digest } = await coordinatorWith(context, someBytes(4));
    const trainer = await trainerOf(context, [address, 1], { cacheFolder: folder });
    await assert.rejects(trainer.fetch(digest), { code: 'StorageFailed', message: /small.*(ENOSPC|no space)/ });
    assert.deepEqual(await readdir(folder), []);
  } finally {
    await disk.unmount();
  }
});

test('relaying a 200 MB blob takes less than 100 MB of extra memory', async (context) => {
  const blobBytes = 200 * 1024 * 1024;
  const { address, digest } = await coordinatorWith(context, Buffer.alloc(blobBytes, 'thaw'));
  const folder = await temporaryFolder(context);
  const client = connectBlobs(address);
  context.after(() => client.close());
  const place = { digest, part: path.join(folder, 'part'), file: path.join(folder, 'whole') };
  const blob = await growingBlob(place);
  collectGarbage();
  const before = process.memoryUsage().rss;
  let most = 0;
  const passedOn = (async () => {
    let bytes = 0;
    for await (const chunk of blob.read(0, blobBytes)) bytes += chunk.length;
    return bytes;
  })();
  await download(digest, blob, {
    coordinator: client,
    self: { incarnation: '1'.repeat(16), name: 'trainer-1', address: `127.0.0.1:${await freePorts()}` },
    access: accessWith(jobToken),
    patienceSeconds: undefined,
    received: () => {
      most = Math.max(most, process.memoryUsage().rss - before);
    },
    dropped: () => undefined,
    located: () => undefined,
  });
  assert.equal(await passedOn, blobBytes);
  assert.ok(most < blobBytes / 2, `${Math.round(most / 1e6)} MB more memory for a blob of 200 MB`);
});
