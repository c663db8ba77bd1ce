// Lists and reads a bucket on a real SeaweedFS, which does not list keys in byte order. conda-forge has its `weed`.

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { uploadPartBytes } from '@thaw/fetching/bucket.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { writeObject } from '@thaw/fetching/write-object.ts';
import { pMapIterable } from 'p-map';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { freePorts } from '../support/free-ports.ts';

const skip = spawnSync('weed', ['version']).error !== undefined && 'weed is not on PATH (conda-forge: seaweedfs)';
if (skip) console.error(`\nNOT TESTED: listings of SeaweedFS, because ${skip}\n`);

const keys = { accessKeyId: 'thaw', secretAccessKey: 'secret-of-the-test' };
const odd = 'run/#1 50%+é?.mp4';
const paths = ['jump', 'jump rope', 'run', 'run-fast']
  .flatMap((label) => Array.from({ length: 1100 }, (_, i) => `${label}/${String(i).padStart(4, '0')}.mp4`))
  .concat(odd);

test('the listing of a SeaweedFS bucket has every object once, and a signed multipart upload arrives whole', {
  skip,
}, async (context) => {
  const folder = await temporaryFolder(context);
  const config = path.join(folder, 's3.json');
  const credentials = [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }];
  await writeFile(config, JSON.stringify({ identities: [{ name: 'thaw', credentials, actions: ['Admin'] }] }));
  const port = await freePorts(8);
  const ports = ['s3', 'master', 'volume', 'filer'].flatMap((part, i) => [
    `-${part}.port=${port + i}`,
    `-${part}.port.grpc=${port + 4 + i}`,
  ]);
  const flags = [
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=16',
    '-volume.max=32',
  ];
  const s3 = ['-s3', `-s3.config=${config}`, '-s3.port.iceberg=0'];
  const server = spawn('weed', ['server', `-dir=${folder}`, ...flags, ...ports, ...s3], { stdio: 'ignore' });
  const exited = once(server, 'exit');
  try {
    const root = bucketRoot('s3://videos/batch #2', 'data', { ...keys, endpoint: `http://127.0.0.1:${port}` });
    const put = async (url: URL, body = ''): Promise<boolean> =>
      (await fetch(await root.bucket.server.writable(url, 600), { method: 'PUT', body })).ok;
    while (!(await put(root.bucket.url).catch(() => false))) {
      assert.equal(server.exitCode, null);
      await delay(500, undefined, { signal: context.signal });
    }
    const upload = (file: string) => put(root.fileAt(file).url, file === odd ? odd : '');
    for await (const isStored of pMapIterable(paths, upload, { concurrency: 16 })) assert.ok(isStored);

    const listed: string[] = [];
    await listFolder(root, '', { field: 'data', isFlat: false }, ({ objects }) => {
      listed.push(...objects.map((object) => object.path));
    });
    assert.equal(listed.length, paths.length);
    assert.deepEqual(listed.sort(), paths.toSorted());
    assert.equal(String((await readRemote(root.fileAt(odd), 'data', { bytesMax: 100 })).bytes), odd);
    const large = Buffer.alloc(uploadPartBytes + 1, 'abc');
    await writeObject(root, odd, large, 'data');
    assert.ok(large.equals((await readRemote(root.fileAt(odd), 'data', { bytesMax: large.length })).bytes));
  } finally {
    server.kill('SIGKILL');
    await exited;
  }
});
