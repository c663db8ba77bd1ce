import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { filesOf } from './remote-files.ts';
import { smallBucket } from './testing/small-bucket.ts';

const stampOf = (content: string): string => createHash('md5').update(content).digest('hex');

test('reading a sample from a bucket fails if the file changed after the dataset was indexed', async (context) => {
  const root = bucketRoot('s3://data', 'data', { endpoint: await smallBucket(context, { 'a.png': 'new' }) });
  const read = async (hasEtags: boolean, listedAs: string) =>
    String(await filesOf(root, hasEtags).read({ path: 'a.png', stamp: stampOf(listedAs) }));
  assert.deepEqual([await read(true, 'new'), await read(false, 'old')], ['new', 'new']);
  await assert.rejects(read(true, 'old'), {
    code: 'DataInvalid',
    message: /^s3:\/\/data\/a\.png: the ETag "\w+" .*data changed/,
  });
});

test('the URL of a sample is signed for an hour', async (context) => {
  const s3 = { endpoint: await smallBucket(context, {}), accessKeyId: 'id', secretAccessKey: 'secret' };
  const address = new URL(await filesOf(bucketRoot('s3://data/set', 'data', s3), true).addressOf('a.png'));
  assert.deepEqual([address.pathname, address.searchParams.get('X-Amz-Expires')], ['/data/set/a.png', '3600']);
});
