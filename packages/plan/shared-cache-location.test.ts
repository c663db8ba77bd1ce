import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import path from 'node:path';
import { test } from 'node:test';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { sharedCacheLocation } from './plan-run.ts';

test('the shared cache folder is relative to the job file', async () => {
  const place = (shared?: string) =>
    sharedCacheLocation({ trainers: { cache: { shared } } } as never, { baseDir: '/jobs' });
  assert.deepEqual(
    [await place(), await place('file:team'), await place('file:/mnt')],
    [{}, { sharedFolder: path.resolve('/jobs/team') }, { sharedFolder: path.resolve('/mnt') }],
  );
});

test('a shared cache bucket is validated with a single non-recursive list request', async (context) => {
  const asked: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    asked.push(url);
    response.end(url.startsWith('/videos') ? '<ListBucketResult></ListBucketResult>' : 'a web page');
  });
  const endpoint = `http://127.0.0.1:${await listeningPort(context, server)}`;
  const s3 = { endpoint, region: 'any', accessKeyId: 'made', secretAccessKey: 'up' };
  const place = (shared: string) =>
    sharedCacheLocation({ trainers: { cache: { shared } } } as never, { baseDir: '/jobs', s3 });
  const { sharedFolder, sharedBucket } = await place('s3://videos/team/');
  assert.deepEqual([sharedFolder, sharedBucket?.prefix], ['s3://videos/team', 'team/']);
  assert.match(asked.join(), /^[^,]*prefix=team%2F&delimiter=%2F$/);
  await assert.rejects(place('s3://other'), { code: 'SourceNotFound' });
});
