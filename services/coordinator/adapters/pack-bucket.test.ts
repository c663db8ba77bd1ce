import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { startSimulatedBucket } from '../../../test/support/s3/simulated-bucket.ts';
import { checkPackBucket, packBucket } from './pack-bucket.ts';

const level = { key: 'a'.repeat(64), name: 'level', rowBytes: 16 };
const name = `4096-${'b'.repeat(32)}.pack`;

async function bucketThatDenies(context: TestContext, method: string, packs = 0) {
  const keyOf = () => `${featureFolder}/${level.key}/${name}`;
  const videos = [Buffer.alloc(1)];
  const bucket = await startSimulatedBucket({
    clips: packs,
    classes: 1,
    keyOf,
    videos,
    clipBytes: 4096,
    latencyMilliseconds: 0,
  });
  context.after(() => bucket.close());
  bucket.faults = { deniedMethod: method };
  return bucketRoot('s3://data', 'shared', {
    endpoint: bucket.env.AWS_ENDPOINT_URL as string,
    accessKeyId: 'a',
    secretAccessKey: 'b',
  });
}

test('a feature bucket that denies reads or writes is rejected before the pass', async (context) => {
  assert.equal(await checkPackBucket(await bucketThatDenies(context, 'none')), undefined);
  await assert.rejects(checkPackBucket(await bucketThatDenies(context, 'GET')), {
    code: 'SourceNotFound',
    message: /403/,
  });
  await assert.rejects(checkPackBucket(await bucketThatDenies(context, 'PUT')), {
    code: 'StorageFailed',
    message: /s3:PutObject/,
  });
});

test('a read-only bucket with the features of other jobs is accepted with a warning', async (context) => {
  assert.match(String(await checkPackBucket(await bucketThatDenies(context, 'PUT', 1))), /s3:PutObject/);
});

test('a deleted pack is a cache miss, and a denied one is an error', async (context) => {
  const read = async (method: string) =>
    packBucket(await bucketThatDenies(context, method)).read(level, [{ name, offset: 0, bytes: 1 }]);
  assert.deepEqual(await read('none'), [null]);
  await assert.rejects(read('GET'), { code: 'StorageFailed', message: /403/ });
});
