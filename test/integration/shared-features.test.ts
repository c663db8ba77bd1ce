// Trainers share features in a bucket, over real gRPC and a real S3 server. The server is reachable only through a
// proxy, because its host name does not resolve. The server treats that name as having no bucket prefix.

import assert from 'node:assert/strict';
import { type IncomingMessage, request, type ServerResponse } from 'node:http';
import { afterEach, test } from 'node:test';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { connectFeatures } from '@thaw/common/wire/client/connect.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { createFeatureService } from '@thaw/coordinator/adapters/feature-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { bucketClient } from '@thaw/trainer/comms/bucket-client.ts';
import { featureBucket } from '@thaw/trainer/comms/feature-bucket.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { loopbackProxy } from '../support/loopback-proxy.ts';
import { startS3Server } from '../support/s3/s3-server.ts';

afterEach(() => configureNetwork(networkEnvironment({})));

test('trainers write and read shared features through a proxy', async (context) => {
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

  const root = bucketRoot('s3://team/features', 'the test', { ...s3.reader, endpoint: 'http://localhost.invalid' });
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules: callers }, (one) =>
    one.addService(thawProto().Features.service, createFeatureService(root)),
  );
  const client = connectFeatures(`127.0.0.1:${server.port}`);
  context.after(async () => {
    client.close();
    await server.close(0);
  });
  const files = featureBucket(client, () => ({ patienceSeconds: 5 }), bucketClient(instantRetries().patience));
  const [level, name] = ['a'.repeat(64), `${'b'.repeat(64)}.pack`];
  const bytes = Uint8Array.from({ length: 100_000 }, (_, i) => i % 251);
  await files.write(level, name, bytes.slice());
  assert.deepEqual(await files.list(level), [{ name, bytes: bytes.length }]);
  const [piece] = await files.read(level, name, [{ from: 1000, to: 2000 }]);
  assert.deepEqual(Buffer.from(piece ?? []), Buffer.from(bytes.subarray(1000, 2000)));
  assert.ok(
    proxy.asked.some((one) => one.startsWith('PUT http://localhost.invalid/team/')),
    proxy.asked.join(),
  );
});
