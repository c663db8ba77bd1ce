import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { splitNames } from '@thaw/common/data/manifest.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { type S3Server, startS3Server } from '../../../test/support/s3/s3-server.ts';
import { type IndexedDataset, indexDataset } from '../index-dataset.ts';
import { smallBucket } from './testing/small-bucket.ts';

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;
const odd = 'odd (a)+100%é';
/** More than a page of the test server's listing has. */
const many = 110;
const files: Readonly<Record<string, string>> = Object.fromEntries([
  ...Array.from({ length: many }, (_, i) => [`cat/${i}.png`, `cat ${i}`] as const),
  ...Array.from({ length: 10 }, (_, i) => [`${odd}/more/${i}.PNG`, `${odd} ${i}`] as const),
]);
const rows = ['path,label', 'cat/1.png,cat', './cat/2.png,cat', 'cat/3.png,cat', 'cat/4.png,cat', 'cat/5.png,cat'];
const others = Array.from({ length: 5 }, (_, i) => `${odd}/more/${i}.PNG,"odd, one"`);
const list = `${[...rows, ...others].join('\n')}\n`;
/** The same table as JSON lines, by each name that such a file may have. */
const objects = Array.from({ length: 10 }, (_, i) =>
  JSON.stringify(i < 5 ? { path: `cat/${i}.png`, label: 'cat' } : { path: `${odd}/more/${i}.PNG`, label: 'odd, one' }),
).join('\n');
/** The same table with two files that are nowhere, one of them in a folder that is missing too. */
const withGaps = `${list}cat/gone.png,cat\nno/such.png,cat\ncat/6.png,\n`;
const asObjects = Object.fromEntries(['jsonl', 'ndjson', 'json'].map((ending) => [`set.${ending}`, objects]));
const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

const endings: (() => unknown)[] = [];
const context = { after: (ending: () => Promise<void>) => void endings.unshift(ending) };
let folder = '';
let server: S3Server | null = null;
let why = '';
before(async () => {
  folder = await temporaryFolder(context);
  const besides = {
    'cat/notes.txt': 'notes',
    'cat/.hidden.png': 'x',
    'lone.png': 'x',
    'set.csv': list,
    'gaps.csv': withGaps,
    ...asObjects,
  };
  await writeFiles(folder, Object.fromEntries(Object.entries(files).map(([name, text]) => [`set/${name}`, text])));
  const objects = Object.entries({ ...files, ...besides }).map(([name, text]) => [`data/sets/one/${name}`, text]);
  const started = await startS3Server(await temporaryFolder(context), Object.fromEntries(objects));
  if (typeof started === 'string') why = started;
  else server = started;
});
after(async () => {
  await server?.stop();
  for (const ending of endings) await ending();
});

function indexed(source: string, s3?: S3Environment, missingMax?: number): Promise<IndexedDataset> {
  return indexDataset(
    { source, split, of: modalityOf('imageClassification'), missingMax },
    { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache'), s3 },
  );
}

/** The manifest that trainers receive, without digests and stamps. */
function toldOf({ manifest: { classes, sets } }: IndexedDataset): unknown {
  const columns = splitNames.map((set) => {
    const { ids, paths, labels, byteLengths } = sets[set];
    return [[...ids], [...paths], [...labels], [...byteLengths]];
  });
  return [classes, columns];
}

describe('a dataset in a bucket', () => {
  it('yields the same samples as a local copy of the folder', async (test) => {
    if (!server) return test.skip(why);
    const found = await indexed('s3://data/sets/one/', server.reader);
    assert.deepEqual(toldOf(found), toldOf(await indexed('file:set')));
    assert.equal(found.root, 's3://data/sets/one');
    const { ids, stamps } = found.manifest.sets.test;
    assert.deepEqual(
      [...(stamps ?? [])],
      Array.from(ids, (id) => md5(files[id] as string)),
    );
    assert.match(found.warnings.join(), /^not used: .*the file lone\.png/);
  });

  for (const name of Object.keys(asObjects)) {
    it(`is read as a table if the source is the file ${name}`, async (test) => {
      if (!server) return test.skip(why);
      const { format, manifest } = await indexed(`s3://data/sets/one/${name}`, server.reader);
      assert.deepEqual([format, manifest.classes], ['csv', ['cat', 'odd, one']]);
    });
  }

  it('can consist of a CSV file and the sample files that it names', async (test) => {
    if (!server) return test.skip(why);
    const found = await indexed('s3://data/sets/one/set.csv', server.reader);
    assert.deepEqual([found.format, found.manifest.classes], ['csv', ['cat', 'odd, one']]);
    const all = splitNames.flatMap((set) => [...found.manifest.sets[set].paths]);
    assert.equal(all.filter((file) => files[file] !== undefined).length, 10);
    const bytes = await found.remote?.read({ path: 'cat/2.png', stamp: md5('cat 2') });
    assert.equal(bytes?.toString(), 'cat 2');
    await assert.rejects(found.remote?.read({ path: 'cat/2.png', stamp: md5('dog') }) ?? Promise.resolve(), {
      code: 'DataInvalid',
      message: /data changed/,
    });
  });

  it('tolerates missing sample files up to the maxBadSamples limit', async (test) => {
    if (!server) return test.skip(why);
    const address = 's3://data/sets/one/gaps.csv';
    const { manifest, missing } = await indexed(address, server.reader, 0.25);
    assert.deepEqual(missing, ['cat/gone.png', 'no/such.png', 'cat/6.png']);
    const whole = await indexed('s3://data/sets/one/set.csv', server.reader);
    assert.deepEqual(manifest, whole.manifest);
    const message =
      /3 of 13 .*: 2 are missing \(cat\/gone\.png, no\/such\.png; searched .*\), and 1 lacks .*maxBadSamples=0\.24`/;
    await assert.rejects(indexed(address, server.reader, 0.2), { message });
  });

  it('gives access to its samples through presigned URLs that are valid for an hour', async (test) => {
    if (!server) return test.skip(why);
    const { remote } = await indexed('s3://data/sets/one', server.reader);
    const address = new URL((await remote?.addressOf(`${odd}/more/3.PNG`)) ?? '');
    assert.equal(await (await fetch(address)).text(), `${odd} 3`);
    assert.equal(address.searchParams.get('X-Amz-Expires'), '3600');
    assert.ok(!address.href.includes(server.reader.secretAccessKey as string));
  });

  it('fails to load with the cause, such as denied access, if it cannot be listed', async (test) => {
    if (!server) return test.skip(why);
    for (const [source, who, message] of [
      ['s3://data/sets/one', server.stranger, /spec\.data\.source: s3:\/\/data\/sets\/one\/ cannot be listed: .*403/],
      ['s3://nowhere', server.reader, /there is no bucket nowhere/],
      ['s3://data/sets/two', server.reader, /s3:\/\/data\/sets\/two does not exist/],
      ['s3://data/sets/../one', server.reader, /expected a key without the parts/],
    ] as const) {
      await assert.rejects(indexed(source, who), { message });
    }
  });
});

describe('a CSV dataset on a web server', () => {
  /** A server of these files by path; it ends with the tests. */
  async function serving(served: Readonly<Record<string, string>>, headersOf = (_file = '') => ({})): Promise<string> {
    const web = createServer(({ url = '' }, response) => {
      const found = served[decodeURIComponent(new URL(url, 'http://x').pathname)];
      response.writeHead(found === undefined ? 404 : 200, headersOf(found)).end(found);
    }).listen(0, '127.0.0.1');
    await once(web, 'listening');
    endings.unshift(() => web.close());
    return `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  }

  it('has its sample paths resolved relative to the URL of the CSV file', async () => {
    const images = Object.fromEntries(Object.entries(files).map(([name, text]) => [`/sets/${name}`, text]));
    const address = await serving({ ...images, '/sets/list.csv': list });
    const found = await indexed(`${address}/sets/list.csv?key=secret`);
    assert.equal(found.root, `${address}/sets`);
    assert.deepEqual([...found.manifest.sets.train.byteLengths], []);
    assert.ok(!found.warnings.join().includes('secret'));
    assert.equal((await found.remote?.read({ path: `${odd}/more/1.PNG` }))?.toString(), `${odd} 1`);
    assert.equal(await found.remote?.addressOf('cat/1.png'), `${address}/sets/cat/1.png`);
  });

  for (const header of ['etag', 'last-modified', 'no-version']) {
    it(`gets another digest when a file changes or appears, on a server that sends ${header}`, async () => {
      const served: Record<string, string> = { '/list.csv': list };
      const address = await serving(served, (file = '') => ({ [header]: `"${file.length}"` }));
      const digest = async () => (await indexed(`${address}/list.csv`)).manifest.digest;
      const digests = [await digest()];
      for (const content of ['a cat', 'another cat']) {
        served['/cat/1.png'] = content;
        digests.push(await digest());
      }
      assert.deepEqual([new Set(digests).size, await digest()], [3, digests[2]]);
    });
  }

  it('can be read from a gzip-compressed response', async () => {
    const web = createServer((_, response) => {
      const packed = gzipSync(list);
      response.writeHead(200, { 'content-encoding': 'gzip', 'content-length': packed.length }).end(packed);
    }).listen(0, '127.0.0.1');
    await once(web, 'listening');
    endings.unshift(() => web.close());
    const found = await indexed(`http://127.0.0.1:${(web.address() as AddressInfo).port}/list.csv`);
    assert.deepEqual(found.manifest.classes, ['cat', 'odd, one']);
  });

  it('keeps related rows in the same split in a regression job', async () => {
    const rows = Array.from({ length: 160 }, (_, i) => `${i}.png,${(7.31 * i) % 50},R${i >> 2}`);
    const address = await serving({ '/list.csv': `path,label,Durchgang\n${rows.join('\n')}\n` });
    const spec = {
      source: `${address}/list.csv`,
      split,
      labels: 'numbers',
      of: modalityOf('imageClassification'),
    } as const;
    const { reading } = await indexDataset(spec, {
      baseDirectory: folder,
      cacheDirectory: path.join(folder, 'cache'),
    });
    assert.match(reading.splits ?? '', /keeping 40 groups .*"Durchgang"/);
  });

  for (const location of ['../secret.png', '/etc/passwd', 'http://HOST/x.png', 'a/../../x.png']) {
    it(`is rejected if a sample path points outside its folder: ${location}`, async () => {
      const address = await serving({ '/list.csv': `${list}${location},cat\n` });
      const message = /list\.csv:12: found .*path inside/;
      await assert.rejects(indexed(`${address}/list.csv`), { code: 'DataInvalid', message });
    });
  }
});

it('a multi-label dataset in a bucket skips a sample whose file is missing', async (context) => {
  const files = Array.from({ length: 10 }, (_, i) => `${i}.png`);
  const listOf = (names: readonly string[]) =>
    names.map((path) => JSON.stringify({ path, label: ['run', 'jump'] })).join('\n');
  const lists = { 'whole.jsonl': listOf(files), 'gap.jsonl': listOf([...files, 'gone.png']) };
  const endpoint = await smallBucket(context, { ...lists, ...Object.fromEntries(files.map((file) => [file, file])) });
  const options = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context), s3: { endpoint } };
  const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;
  const indexed = (name: string) =>
    indexDataset({ source: `s3://data/${name}`, split, of: imageModality, labels: 'tags', missingMax: 0.1 }, options);
  const [whole, gap] = [await indexed('whole.jsonl'), await indexed('gap.jsonl')];
  assert.deepEqual([gap.missing, gap.manifest.classes, gap.labelForm], [['gone.png'], ['jump', 'run'], 'doccano']);
  assert.deepEqual(gap.manifest, whole.manifest);
});
