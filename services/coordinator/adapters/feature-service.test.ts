import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { status } from '@grpc/grpc-js';
import { featureFolder } from '@thaw/common/data/feature-files.ts';
import { connectFeatures } from '@thaw/common/wire/client/connect.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { webServer } from '@thaw/fetching/web-server.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { openAccess } from '../testing/open-access.ts';
import { quietServices } from '../testing/quiet-services.ts';
import { createFeatureService } from './feature-service.ts';
import { startGrpcServer } from './grpc-server.ts';

const [level, name] = ['a'.repeat(64), `${'b'.repeat(64)}.pack`];

/** The folder `team` of a bucket that has a pack and a note in every folder. Its signatures report what they allow. */
async function aBucket(context: TestContext): Promise<BucketRoot> {
  const host = await serveHttp(context, ({ url: asked = '' }, response) => {
    const prefix = new URL(asked, url).searchParams.get('prefix');
    const objects = [name, 'note.txt'].map((one) => `<Contents><Key>${prefix}${one}</Key><Size>7</Size></Contents>`);
    response.end(`<ListBucketResult>${objects.join('')}</ListBucketResult>`);
  });
  const url = new URL(`http://${host}/`);
  const signing = (right: string) => async (file: URL, seconds: number) => new URL(`?${right}=${seconds}`, file);
  const server = { ...webServer, readable: signing('read'), writable: signing('write') };
  const fileAt = (path: string) => ({ server, url: new URL(`team/${path}`, url), shown: path });
  return { bucket: { url, server }, shown: 's3://bucket/team', prefix: 'team/', fileAt } as unknown as BucketRoot;
}

async function aClient(context: TestContext, bucket?: BucketRoot) {
  const services = { ...quietServices(), features: createFeatureService(bucket) };
  const server = await startGrpcServer('127.0.0.1:0', services, openAccess);
  const client = connectFeatures(`127.0.0.1:${server.port}`);
  context.after(() => {
    client.close();
    return server.close();
  });
  return { list: (key: string) => client.list({ key }).toArray(), locate: promisify(client.locate.bind(client)) };
}

it('lists the packs of a level, presigns read and write URLs for an hour, and rejects other names', async (context) => {
  const bucket = await aBucket(context);
  const { list, locate } = await aClient(context, bucket);
  assert.deepEqual(await list(level), [{ files: [{ name, bytes: 7 }] }]);
  const file = `${bucket.bucket.url}team/${featureFolder}/${level}/${name}`;
  assert.deepEqual(await locate({ level, name }), { url: `${file}?read=3600` });
  assert.deepEqual(await locate({ level, name, isWritten: true }), { url: `${file}?write=3600` });
  const missing = { code: status.NOT_FOUND };
  for (const wrong of ['', `${level}a`, `x/${level}`]) {
    await assert.rejects(list(wrong), missing);
    await assert.rejects(locate({ level: wrong, name }), missing);
  }
  for (const wrong of ['note.txt', `${name}.old`, `x/${name}`])
    await assert.rejects(locate({ level, name: wrong }), missing);
});

it('a job without a bucket has no features there', async (context) => {
  const { list, locate } = await aClient(context);
  const refusal = { code: status.NOT_FOUND, details: /no shared cache/ };
  await assert.rejects(list(level), refusal);
  await assert.rejects(locate({ level, name }), refusal);
});
