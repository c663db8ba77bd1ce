// Trainers share features in a bucket, over real gRPC and a real S3 server. The server is reachable only through a
// proxy, because its host name does not resolve. The server treats that name as having no bucket prefix.

import assert from 'node:assert/strict';
import { type IncomingMessage, request, type ServerResponse } from 'node:http';
import { afterEach, type TestContext, test } from 'node:test';
import { type S3Environment, s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { indexRange, rowRange } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { aLevel, aPack, packStoreContract } from '@thaw/common/features/testing/pack-store-contract.ts';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { connectFeatures } from '@thaw/common/wire/client/connect.ts';
import { servedPacks } from '@thaw/common/wire/client/feature-client.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { createFeatureService } from '@thaw/coordinator/adapters/feature-service.ts';
import { packBucket } from '@thaw/coordinator/adapters/pack-bucket.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { featureBucket } from '@thaw/trainer/comms/feature-bucket.ts';
import { bucketClient } from '@thaw/training/link/bucket-client.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { loopbackProxy } from '../support/loopback-proxy.ts';
import { startS3Server } from '../support/s3/s3-server.ts';
import { startSimulatedBucket } from '../support/s3/simulated-bucket.ts';

afterEach(() => configureNetwork(networkEnvironment({})));

async function served(context: TestContext, store: Parameters<typeof createFeatureService>[0]) {
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules: callers }, (one) =>
    one.addService(thawProto().Features.service, createFeatureService(store)),
  );
  const client = connectFeatures(`127.0.0.1:${server.port}`);
  context.after(async () => {
    client.close();
    await server.close(0);
  });
  return servedPacks(client, () => ({ patienceSeconds: 5 }));
}

const onDisk = async (context: TestContext, bytes = 1e9) =>
  served(
    context,
    packFolder(await temporaryFolder(context), () => bytes),
  );

async function inBucket(context: TestContext, environment: S3Environment) {
  const root = bucketRoot('s3://team/features', 'the test', environment);
  return featureBucket(await served(context, packBucket(root)), bucketClient(instantRetries().deadline));
}

async function inSimulatedBucket(context: TestContext) {
  const bucket = await startSimulatedBucket({ clips: 0, classes: 0, videos: [], clipBytes: 0, latencyMilliseconds: 0 });
  context.after(() => bucket.close());
  return { bucket, store: await inBucket(context, s3Environment(bucket.env)) };
}

const level = aLevel('a');

packStoreContract("the coordinator's disk", onDisk);
packStoreContract('a bucket', async (context) => (await inSimulatedBucket(context)).store);

test('the coordinator rejects a feature file that exceeds the size limit of the shared cache', async (context) => {
  const [store, large] = [await onDisk(context, 5000), aLevel('b', 5e6)];
  assert.match((await store.write(large, aPack(large, 1))) ?? '', /size limit/);
  assert.equal(await store.write(level, aPack(level, 1)), null);
});

test('the coordinator rejects invalid feature cache names, such as paths with ".."', async (context) => {
  const [store, pack] = [await onDisk(context), aPack(level, 1)];
  for (const call of [
    () => store.list({ ...level, key: '..' }),
    () => store.reserve(['..'], 1),
    () => store.read(level, [{ name: 'level.json', offset: 0, bytes: 1 }]),
    () => store.write(level, { ...pack, name: `../${pack.name}` }),
    () => store.locate({ level: level.key, name: pack.name, isWritten: true }),
  ])
    await assert.rejects(call, { code: 'BlobNotFound' });
});

test('the coordinator reads the index of a shared feature file from the bucket only once', async (context) => {
  const [{ bucket, store }, pack] = [await inSimulatedBucket(context), aPack(level, 1)];
  await store.write(level, pack);
  const first = await store.read(level, [indexRange(level, pack.name)]);
  bucket.faults = { refused: 1 };
  assert.deepEqual([await store.read(level, [indexRange(level, pack.name)]), bucket.counts.refused], [first, 0]);
});

test('trainers write and read the shared feature cache in S3 through an HTTP proxy', async (context) => {
  const s3 = await startS3Server(await temporaryFolder(context), { 'team/notes.txt': 'x' });
  if (typeof s3 === 'string') return context.skip(s3);
  context.after(() => s3.stop());
  const port = new URL(s3.endpoint).port;
  const forward = (asked: IncomingMessage, answer: ServerResponse): void => {
    const { pathname, search } = new URL(asked.url ?? '');
    const { method, headers } = asked;
    const further = request({ host: '127.0.0.1', port, path: pathname + search, method, headers }, (got) => {
      answer.writeHead(got.statusCode ?? 500, got.headers);
      got.pipe(answer);
    });
    asked.pipe(further);
  };
  const proxy = await loopbackProxy(context, { answer: forward });
  configureNetwork(networkEnvironment({ HTTP_PROXY: proxy.url }));

  const [store, pack] = [
    await inBucket(context, { ...s3.reader, endpoint: 'http://localhost.invalid' }),
    aPack(level, 1, 2),
  ];
  assert.deepEqual([await store.write(level, pack), await store.list(level)], [null, [pack.name]]);
  assert.deepEqual(await store.read(level, [rowRange(level, pack.name, 1)]), [pack.bytes.slice(-1004)]);
  assert.ok(
    proxy.asked.some((one) => one.startsWith('PUT http://localhost.invalid/team/')),
    proxy.asked.join(),
  );
});

test('a transient disk error on the coordinator reaches the trainer as a retryable error', async (context) => {
  const failing = () => Promise.reject(new ThawError('StorageFailed', 'ESTALE'));
  const [store, pack] = [await served(context, { read: failing, writePieces: failing } as never), aPack(level, 1)];
  await assert.rejects(store.write(level, pack), { code: 'StorageFailed' });
  await assert.rejects(store.read(level, [indexRange(level, pack.name)]), { code: 'StorageFailed' });
});
