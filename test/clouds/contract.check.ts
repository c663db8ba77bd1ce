// The contract of the object stores, as the coordinator and the trainers use it. clouds.slow.test.ts runs this file.

import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { afterEach, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import { filesOf } from '@thaw/datasets/remote/remote-files.ts';
import { uploadPartBytes } from '@thaw/fetching/bucket.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { type BucketRoot, bucketRoot } from '@thaw/fetching/remote-root.ts';
import { deleteObject, isMarkedObject, writeObject } from '@thaw/fetching/write-object.ts';
import { bucketClient } from '@thaw/training/link/bucket-client.ts';
import pMap from 'p-map';
import { schemes, startFront } from './front.ts';

const front = await startFront();
const shortDeadline = () => Object.assign(new RetryDeadline(() => undefined), { retrySeconds: 30 });
const timing = { pause: () => delay(5), random: () => 0 };
const trainer = bucketClient(shortDeadline(), timing);
const roles = { s3: /s3:GetObject/, gs: /roles\/storage\.objectViewer/, az: /Storage Blob Data Reader/ };
const writerRoles = { s3: /s3:PutObject/, gs: /roles\/storage\.objectUser/, az: /Storage Blob Data Contributor/ };

const put = (root: BucketRoot, path: string, text = path) => writeObject(root, path, [text], 'test');
const read = async (root: BucketRoot, path: string) =>
  (await readRemote(root.fileAt(path), 'test', { bytesMax: 2 ** 30 })).bytes;
const readable =
  (root: BucketRoot, path: string, seconds = 3600) =>
  async () =>
    (await root.bucket.server.readable(root.fileAt(path).url, seconds)).href;

async function list(root: BucketRoot, folder = '', isFlat = false) {
  const found = { objects: [] as ListedObject[], folders: [] as string[], pages: 0 };
  await listFolder(root, folder, { field: 'test', isFlat }, ({ objects, folders }) => {
    found.objects.push(...objects);
    found.folders.push(...folders);
    found.pages += 1;
  });
  return { ...found, paths: found.objects.map(({ path }) => path).sort() };
}

function failNext(count: number, status: number): void {
  let left = count;
  front.fault = () => (left-- > 0 ? status : undefined);
}

for (const scheme of schemes) {
  const rootAt = (folder: string): BucketRoot => {
    const outages = { deadline: shortDeadline(), isEndpointConfirmed: true, timing };
    return bucketRoot(`${scheme}://videos/${folder}`, 'test', { ...s3Environment(process.env), outages });
  };

  describe(`${scheme}://`, () => {
    afterEach(() => {
      Object.assign(front, { fault: null, pageKeys: null });
      front.settings.tokenSeconds = 3600;
    });

    it('lists every object once over several pages, subfolders by name, and nothing in an empty folder', async () => {
      const root = rootAt('paged');
      const paths = Array.from(
        { length: scheme === 's3' ? 1100 : 260 },
        (_, i) => `${'ab'[i % 2]}/${1000 + i}.mp4`,
      ).sort();
      await pMap(paths, (path) => put(root, path), { concurrency: 8 });
      front.pageKeys = 100;
      const all = await list(root);
      assert.deepEqual([all.paths, all.pages > 1], [paths, true]);
      const flat = await list(root, '', true);
      assert.deepEqual([flat.paths, flat.folders.sort()], [[], ['a/', 'b/']]);
      assert.deepEqual((await list(rootAt('page'))).paths, []);
    });

    it('keeps odd keys, and reads their ranges, on the coordinator and on a trainer', async () => {
      const root = rootAt('odd #1');
      const paths = ['50%+é?.mp4', 'a b/c&d=e;f.mp4', "it's (1).mp4", '舞/%20<x>.mp4'].sort();
      for (const path of paths) await put(root, path);
      const { objects, paths: listed } = await list(root);
      assert.deepEqual(listed, paths);
      for (const { path, bytes, etag } of objects) {
        const [content, stamp, chunks] = [Buffer.from(path), etagStamp(etag), [] as Uint8Array[]];
        assert.deepEqual([bytes, stamp], [content.length, hash('md5', content)]);
        assert.deepEqual(await filesOf(root, true).read({ path, stamp }), content);
        assert.deepEqual(await filesOf(root, true).read({ path, stamp, offset: 2, bytes: 3 }), content.subarray(2, 5));
        await trainer.download(readable(root, path), { offset: 4, stamp, write: (chunk) => chunks.push(chunk) });
        assert.deepEqual(Buffer.concat(chunks), content.subarray(4));
      }
    });

    it('lets a trainer write, but not through a URL for reading, which is also useless for other folders', async () => {
      const root = rootAt('features');
      const { url } = root.fileAt('v1/a.pack');
      await trainer.write(async () => (await root.bucket.server.writable(url, 3600)).href, Buffer.from('rows'));
      assert.equal(String(await read(root, 'v1/a.pack')), 'rows');
      await assert.rejects(trainer.write(readable(root, 'v1/a.pack'), Buffer.from('other')), { code: 'StorageFailed' });
      await put(rootAt('private'), 'v1/a.pack');
      const moved = async () => (await readable(root, 'v1/a.pack')()).replace('/features/', '/private/');
      await assert.rejects(trainer.read(moved, { from: 0, to: 1 }), { code: 'SourceNotFound', message: /40[03]/ });
    });

    it('signs 2,000 URLs with at most three requests to the provider', async () => {
      const [root, before] = [rootAt('signed'), front.credentialRequests];
      await Promise.all(Array.from({ length: 2000 }, (_, i) => readable(root, `${i % 40}/${i}.mp4`)()));
      assert.ok(front.credentialRequests - before <= 3, String(front.credentialRequests - before));
    });

    it('renews an expired URL and an expired token', async () => {
      front.settings.tokenSeconds = 2;
      const root = rootAt('expiring');
      await put(root, 'a');
      const [expired, asked] = [await readable(root, 'a', 1)(), [] as boolean[]];
      await delay(2500);
      front.settings.tokenSeconds = 3600;
      const locate = async (isRetry: boolean) => (asked.push(isRetry) && isRetry ? readable(root, 'a')() : expired);
      assert.deepEqual([...(await trainer.read(locate, { from: 0, to: 1 }))], [97]);
      assert.deepEqual([asked, String(await read(root, 'a'))], [[false, true], 'a']);
    });

    it('waits through throttling and outages', async () => {
      const root = rootAt('busy');
      const download = () => trainer.read(readable(root, 'a'), { from: 0, to: 1 });
      for (const status of [429, 503]) {
        for (const request of [() => put(root, 'a'), () => list(root), () => read(root, 'a'), download]) {
          failNext(8, status);
          await request();
          assert.equal(front.fault?.(undefined as never), undefined);
        }
      }
    });

    for (const bytes of [2 * uploadPartBytes + 5, uploadPartBytes]) {
      it(`uploads ${bytes} bytes in parts, one of which fails, and reads them by their listed version`, async () => {
        const [root, content] = [rootAt(`large-${bytes}`), randomBytes(bytes)];
        let large = 0;
        front.fault = ({ headers }) => (Number(headers['content-length']) > 2 ** 20 && large++ === 0 ? 503 : undefined);
        await writeObject(root, 'a.npy', content, 'test', { hasChecksum: true, isMarked: true });
        assert.ok(content.equals(await read(root, 'a.npy')));
        const [{ etag = '' } = {}] = (await list(root)).objects;
        const sample = { path: 'a.npy', stamp: etagStamp(etag), offset: bytes - 2, bytes: 2 };
        assert.deepEqual(await filesOf(root, true).read(sample), content.subarray(-2));
        assert.equal(await isMarkedObject(root, 'a.npy', 'test'), true);
      });
    }

    it('notices an object that was replaced or deleted', async () => {
      const root = rootAt('changing');
      await writeObject(root, 'a', ['first'], 'test', { isMarked: true });
      const stamp = etagStamp((await list(root)).objects[0]?.etag ?? '');
      assert.equal(await isMarkedObject(root, 'a', 'test'), true);
      await put(root, 'a', 'other');
      assert.equal(await isMarkedObject(root, 'a', 'test'), false);
      await assert.rejects(filesOf(root, true).read({ path: 'a', stamp }), { code: 'DataInvalid' });
      await assert.rejects(trainer.download(readable(root, 'a'), { offset: 0, stamp, write() {} }), {
        code: 'DataInvalid',
      });
      for (const _ of [1, 2]) await deleteObject(root, 'a', 'test');
      await assert.rejects(read(root, 'a'), { code: 'SourceNotFound', data: { status: 404 } });
    });

    it('names the missing role', async () => {
      const root = rootAt('denied');
      front.fault = () => 403;
      await assert.rejects(list(root), { code: 'SourceNotFound', message: roles[scheme] });
      await assert.rejects(read(root, 'a'), { code: 'SourceNotFound', message: roles[scheme] });
      await assert.rejects(put(root, 'a'), { code: 'StorageFailed', message: writerRoles[scheme] });
    });
  });
}
