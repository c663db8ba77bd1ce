// Samples on a web server, over a real gRPC server: trainers read them there, at the addresses that the coordinator gives, and
// through the coordinator where they cannot.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { connectSamples } from '@thaw/common/wire/client/connect.ts';
import { startServer } from '@thaw/common/wire/server/start-server.ts';
import { callers } from '@thaw/coordinator/adapters/callers.ts';
import { createSampleService } from '@thaw/coordinator/adapters/sample-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { indexDataset } from '@thaw/datasets/index-dataset.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { bucketClient } from '@thaw/training/link/bucket-client.ts';
import { sampleFetcher } from '@thaw/training/link/sample-fetcher.ts';
import { tarFile } from '../support/fixtures/tar-file.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

const names = Array.from({ length: 30 }, (_, i) => `${i % 2 ? 'a' : 'b'}/${i}.png`);
const list = `path,label\n${names.map((name) => `${name},${name[0]}\n`).join('')}`;
/** Larger than a message. */
const contentOf = (name: string): string => (name === 'a/1.png' ? 'large'.repeat(300_000) : name);

/** `treats` replaces a file's response for trainers. Their URLs have a query, and the coordinator gets the real file. */
async function served(context: TestContext, treats: 'well' | 'elsewhere' | 'not at all', tar?: Buffer) {
  const asked: string[] = [];
  const rangeBytes: number[] = [];
  const { deadline, timing, seconds } = instantRetries();
  const faults = { outageSeconds: 0, breaks: 0 };
  const web = createServer(({ url = '', headers, socket }, response) => {
    const [name = '', query] = url.slice(1).split('?');
    const isCoordinator = query === undefined;
    asked.push(`${isCoordinator ? 'coordinator' : 'trainer'} ${name}`);
    const [, start, end] = /^bytes=(\d+)-(\d+)$/.exec(headers.range ?? '') ?? [];
    if (tar && (isCoordinator || treats === 'well')) {
      if (!isCoordinator) rangeBytes.push(Number(end) + 1 - Number(start));
      const range = `bytes ${start}-${end}/${tar.length}`;
      response
        .writeHead(206, { 'content-range': range, etag: '"1"' })
        .end(tar.subarray(Number(start), Number(end) + 1));
    } else if (name === 'list.csv') response.end(list);
    else if (seconds() < faults.outageSeconds) response.writeHead(503).end();
    else if (isCoordinator && name === 'a/1.png' && faults.breaks-- > 0)
      response.write(contentOf(name).slice(0, 1e6), () => socket.end());
    else if (isCoordinator || treats === 'well') response.end(contentOf(name));
    else if (treats === 'elsewhere') response.writeHead(302, { location: `/${name}` }).end();
    else socket.destroy();
  }).listen(0, '127.0.0.1');
  await once(web, 'listening');
  const cacheDirectory = await temporaryFolder(context);
  const data = await indexDataset(
    {
      source: `http://127.0.0.1:${(web.address() as AddressInfo).port}/${tar ? 'set.tar' : 'list.csv'}`,
      split: { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 },
      of: modalityOf('imageClassification'),
    },
    { baseDirectory: cacheDirectory, cacheDirectory },
  );
  const counted = { bytes: 0 };
  const remote = data.remote as RemoteFiles;
  const addressOf = async (file: string) => `${await remote.addressOf(file)}?trainer`;
  const service = createSampleService(
    { ...data, dataRoot: data.root, remote: { ...remote, addressOf } },
    {
      samplesServed(_, bytes) {
        counted.bytes += bytes;
      },
    },
  );
  const server = await startServer('127.0.0.1:0', { ...openAccess, rules: callers }, (one) =>
    one.addService(thawProto().Samples.service, service),
  );
  const client = connectSamples(`127.0.0.1:${server.port}`);
  context.after(async () => {
    client.close();
    await server.close(0);
    web.closeAllConnections();
    web.close();
  });
  const said: string[] = [];
  const fetch = sampleFetcher({
    client,
    bucket: bucketClient(deadline, timing),
    retryWindow: () => ({}),
    onUnreachable: (reason) => said.push(reason),
    onFetched() {},
  });
  const { paths, ids } = data.manifest.sets.train;
  const rows = Array.from({ length: paths.length }, (_, row) => row);
  const readAll = async (): Promise<string[]> => {
    const texts = await Promise.all(
      rows.map(async (row) => {
        const chunks: Uint8Array[] = [];
        await fetch({ dataDigest: data.manifest.digest, set: 'train', row, write: (chunk) => chunks.push(chunk) });
        return String(Buffer.concat(chunks));
      }),
    );
    const named = Array.from(ids, (id) => contentOf(id.replace('set.tar/', '')));
    assert.deepEqual(texts, named);
    return texts;
  };
  const readPart = async (row: number, part: { offset: number; bytes: number }): Promise<string> => {
    const chunks: Uint8Array[] = [];
    await fetch({ dataDigest: data.manifest.digest, set: 'train', row, part, write: (chunk) => chunks.push(chunk) });
    return String(Buffer.concat(chunks));
  };
  return { readPart, faults, asked, rangeBytes, counted, said, readAll, samples: paths.length };
}

test('a trainer downloads samples directly from the data server, not through the coordinator', async (context) => {
  const { asked, counted, said, readAll, samples } = await served(context, 'well');
  await readAll();
  assert.equal(asked.filter((one) => one.startsWith('trainer')).length, samples);
  assert.deepEqual([counted.bytes, said], [0, []]);
});

test('a trainer fetches only its samples from a remote tar archive, with one direct request each', async (context) => {
  const tar = tarFile(Object.fromEntries(names.flatMap((name) => [[name, contentOf(name)]])));
  const { asked, counted, rangeBytes, readAll, samples } = await served(context, 'well', tar);
  const before = asked.length;
  const texts = await readAll();
  assert.deepEqual(rangeBytes.toSorted(), texts.map(({ length }) => length).toSorted());
  assert.deepEqual([asked.length - before, counted.bytes], [samples, 0]);
});

test('a trainer downloads samples through the coordinator if the data server redirects', async (context) => {
  const { asked, counted, said, readAll, samples } = await served(context, 'elsewhere');
  const indexing = asked.length;
  await readAll();
  assert.equal(asked.slice(indexing).filter((one) => one.startsWith('coordinator')).length, samples);
  assert.ok(counted.bytes > 1_000_000);
  assert.deepEqual(said, []);
});

test('a trainer warns once about an unreachable data server and stops contacting it', async (context) => {
  const { asked, said, readAll } = await served(context, 'not at all');
  await readAll();
  const before = asked.filter((one) => one.startsWith('trainer')).length;
  await readAll();
  assert.equal(asked.filter((one) => one.startsWith('trainer')).length, before);
  assert.equal(said.length, 1);
});

test('a trainer downloads all samples through the coordinator despite an outage and broken transfers', async (context) => {
  const { faults, readAll } = await served(context, 'not at all');
  Object.assign(faults, { outageSeconds: 60, breaks: 2 });
  await readAll();
  assert.equal(faults.breaks, -1);
});

for (const [route, treats] of [
  ['directly', 'well'],
  ['through the coordinator', 'not at all'],
] as const) {
  test(`a trainer fetches a part of a tar archive's sample ${route}`, async (context) => {
    const tar = tarFile(Object.fromEntries(names.map((name) => [name, contentOf(name)])));
    const { readAll, readPart } = await served(context, treats, tar);
    assert.equal(await readPart(3, { offset: 1, bytes: 4 }), (await readAll())[3]?.slice(1, 5));
  });
}
