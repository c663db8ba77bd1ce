// Over real gRPC servers and real files on loopback, with a wire between them that delivers late, is cut, or leads
// nowhere.

import assert from 'node:assert/strict';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { storeBlob } from '@thaw/common/wire/client/blob-client.ts';
import { connectBlobs } from '@thaw/common/wire/client/connect.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { createBlobService } from '@thaw/coordinator/adapters/blob-service.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { type BlobStore, diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { freePorts } from '../../../../test/support/free-ports.ts';
import { cuttingWire, delayingWire } from '../../../../test/support/wires.ts';
import { blobCache } from './blob-cache.ts';
import { openBlobExchange } from './blob-exchange.ts';

const token = 'the token of the job';

interface Circumstances {
  /** Where the coordinator finds the trainer that listens at `address`. */
  readonly towards?: (address: string) => Promise<string> | string;
  readonly wireToCoordinator?: (address: string) => Promise<string>;
  readonly storeOf?: (store: BlobStore) => BlobStore;
  readonly certificates?: { readonly coordinator: Certificates; readonly trainer: Certificates };
}

async function aTrainer(context: TestContext, circumstances: Circumstances = {}) {
  const { towards = (address) => address, wireToCoordinator, certificates, storeOf } = circumstances;
  const folder = await temporaryFolder(context);
  const store = diskBlobStore(path.join(folder, 'blobs'));
  const calls: string[] = [];
  const failed: string[] = [];
  const traffic = {
    served: () => undefined,
    stored: () => undefined,
    failed: ({ message }: Error) => failed.push(message),
  };
  const ofCoordinator = { certificates: certificates?.coordinator ?? null, token };
  const service = createBlobService(storeOf?.(store) ?? store, traffic, { monotonic: () => 0, access: ofCoordinator });
  const handlers: typeof service = {
    ...service,
    Store(call, reply) {
      calls.push('Store');
      service.Store(call, reply);
    },
    async Pull(call, reply) {
      calls.push('Pull');
      const { holder } = call.request;
      if (holder) holder.address = await towards(holder.address);
      service.Pull(call, reply);
    },
  };
  const access = { job: '01TEST', refused: () => undefined };
  const server = await startServer('127.0.0.1:0', { ...access, ...ofCoordinator, rules: callers }, (one) =>
    one.addService(thawProto().Blobs.service, handlers),
  );
  const direct = `127.0.0.1:${server.port}`;
  const ofTrainer = { certificates: certificates?.trainer ?? null, token };
  const coordinator = connectBlobs((await wireToCoordinator?.(direct)) ?? direct, ofTrainer);
  const unreachable: string[] = [];
  const exchange = await openBlobExchange({
    coordinator,
    cache: blobCache(path.join(folder, 'cache')),
    incarnation: '00000000000000aa',
    name: 'trainer-0',
    listen: '127.0.0.1:0',
    access: { job: '01TEST', ...ofTrainer },
    patienceSeconds: () => undefined,
    observer: {
      received: () => undefined,
      served: () => undefined,
      dropped: () => undefined,
      unreachable: (reason) => unreachable.push(reason),
    },
  });
  context.after(async () => {
    await exchange.close();
    coordinator.close();
    await server.close(0);
  });
  return { store, exchange, coordinator, calls, unreachable, failed };
}

/** Other bytes for each `first`. Its memory is its own, as that of a state is. */
function aState(length: number, first = 0): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = (first + i * 31 + (i >> 10)) & 0xff;
  return bytes;
}

const megabyte = 1024 * 1024;

/** Bytes that a gRPC server of Node lets a caller send ahead, with the frames around them. */
const ownWindowBytes = 70_000;

it('a checkpoint upload over a high-latency link is not limited to 64 KiB per round trip', async (context) => {
  let most = 0;
  const underWay = (bytes: number): void => {
    most = Math.max(most, bytes);
  };
  const far = { roundTripMilliseconds: 20, seed: 1, underWay };
  const { store, exchange, coordinator, calls } = await aTrainer(context, {
    towards: (address) => delayingWire(context, address, far),
    wireToCoordinator: (address) => delayingWire(context, address, far),
  });
  const mostOf = async (what: string, state: Uint8Array, storing: () => Promise<unknown>): Promise<number> => {
    most = 0;
    const digest = digestOf(state);
    const started = performance.now();
    await storing();
    const seconds = (performance.now() - started) / 1000;
    context.diagnostic(`${what}: ${seconds.toFixed(2)} s, ${most} bytes under way`);
    assert.equal(await store.verify(digest), state.length);
    return most;
  };
  const [one, other] = [aState(4 * megabyte, 1), aState(4 * megabyte, 2)];
  const fetched = await mostOf('fetched', one, () => exchange.store(one));
  const sent = await mostOf('sent', other, () => storeBlob(coordinator, other));
  assert.deepEqual(calls, ['Pull', 'Store']);
  assert.ok(sent < ownWindowBytes && fetched > 2 * ownWindowBytes, `fetched ${fetched}, sent ${sent}`);
});

it('a trainer pushes its checkpoint if the coordinator cannot connect to pull it', async (context) => {
  const closed = `127.0.0.1:${await freePorts()}`;
  const { store, exchange, calls, unreachable } = await aTrainer(context, { towards: () => closed });
  for (const length of [0, 3 * megabyte + 5]) {
    const stored = await exchange.store(aState(length));
    assert.deepEqual(stored, { digest: digestOf(aState(length)), bytes: length });
    assert.equal(await store.verify(stored.digest), length);
  }
  assert.deepEqual(calls, ['Pull', 'Store', 'Store']);
  assert.match(unreachable.join('\n'), new RegExp(`^.* ${closed}: .+$`));
});

it('a checkpoint upload survives a broken connection without losing or duplicating bytes', async (context) => {
  const { store, exchange, calls } = await aTrainer(context, {
    towards: (address) => cuttingWire(context, address, 1),
  });
  const { digest } = await exchange.store(aState(9 * megabyte + 1));
  assert.equal(digest, digestOf(aState(9 * megabyte + 1)));
  assert.equal(await store.verify(digest), 9 * megabyte + 1);
  assert.deepEqual(calls, ['Pull']);
});

it("a checkpoint upload fails without a second attempt if the coordinator's disk is full", async (context) => {
  const full = new ThawError('StorageFailed', 'no space left');
  const { exchange, calls, failed } = await aTrainer(context, {
    storeOf: (store) => ({ ...store, write: () => Promise.reject(full) }),
  });
  await assert.rejects(exchange.store(aState(10)), { code: 'StorageFailed', message: /no space left/ });
  assert.deepEqual([calls, failed], [['Pull'], ['no space left']]);
});

it('the coordinator can pull a checkpoint from a trainer over mutual TLS', async (context) => {
  const now = { from: new Date(), days: 1 };
  const authority = await makeAuthority(now);
  const of = async (role: 'coordinator' | 'trainer'): Promise<Certificates> => ({
    ca: authority.cert,
    ...(await makeCertificate(authority, { role, job: null }, now)),
  });
  const certificates = { coordinator: await of('coordinator'), trainer: await of('trainer') };
  const { exchange, calls, unreachable } = await aTrainer(context, { certificates });
  await exchange.store(aState(1000));
  assert.deepEqual([calls, unreachable], [['Pull'], []]);
});
