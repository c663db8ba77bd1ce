import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { fetchSource } from '@thaw/models/sources/fetch-source.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { dropConnection } from './testing/drop-connection.ts';

const content = Buffer.from(Array.from({ length: 300_000 }, (_, i) => (i * i) % 251));
const other = Buffer.from(content).reverse();
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

const etagOf = (bytes: Uint8Array): string => `"${sha256(bytes).slice(0, 8)}"`;

type Answer = (response: ServerResponse, headers: IncomingHttpHeaders) => void;

let server: Server;
let address = '';
/** One for each request, the last one for all further ones. */
let answers: Answer[] = [];
let requests: IncomingHttpHeaders[] = [];
let cacheDirectory = '';
const endings: (() => Promise<void>)[] = [];

before(async () => {
  server = createServer((request, response) => {
    requests.push(request.headers);
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    answer?.(response, request.headers);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/models/net.h5?token=secret`;
});
after(() => void server.close());
beforeEach(async () => {
  cacheDirectory = await temporaryFolder({ after: (ending) => endings.push(ending) });
  requests = [];
});
afterEach(async () => {
  server.closeAllConnections();
  for (const ending of endings.splice(0)) await ending();
});

/** Answers as a file server does, with ETag, conditions and ranges. */
const file =
  (bytes: Buffer, etag = etagOf(bytes)): Answer =>
  (response, { range, 'if-range': ifRange, 'if-none-match': known }) => {
    if (known === etag) return void response.writeHead(304).end();
    const from = ifRange === etag ? Number(/^bytes=(\d+)-$/.exec(range ?? '')?.[1] ?? 0) : 0;
    const rest = bytes.subarray(from);
    response.writeHead(from > 0 ? 206 : 200, {
      ...(etag !== '' && { etag }),
      'content-length': rest.length,
      ...(from > 0 && { 'content-range': `bytes ${from}-${bytes.length - 1}/${bytes.length}` }),
    });
    response.end(rest);
  };
/** The same, cut off in the middle. */
const cutOffWith =
  (etag: string): Answer =>
  (response, headers) => {
    response.end = ((rest: Buffer) => {
      void dropConnection(response, rest.subarray(0, 100_000), cacheDirectory);
      return response;
    }) as typeof response.end;
    file(content, etag)(response, headers);
  };
const cutOff = cutOffWith(etagOf(content));
const status =
  (code: number): Answer =>
  (response) =>
    void response.writeHead(code).end();

const limits = { pauseMilliseconds: 1, triesMax: 3 };
const fetchIt = (suffix = '', more: object = {}): ReturnType<typeof fetchSource> =>
  fetchSource(address + suffix, { cacheDirectory, limits: { ...limits, ...more } });
const pin = `#sha256=${sha256(content)}`;

async function left(): Promise<string[]> {
  const all = await readdir(path.join(cacheDirectory, 'sources'), { recursive: true }).catch(() => []);
  return all.filter((name) => /\.(part|etag)$|h5$/.test(name));
}

describe('a file from an HTTP URL', () => {
  it('is downloaded only once if its checksum is pinned, and cached under that checksum', async () => {
    answers = [file(content)];
    const first = await fetchIt(pin);
    assert.deepEqual(await fetchIt(pin), first);
    assert.equal(requests.length, 1);
    assert.deepEqual(await readFile(first.file), content);
    assert.equal(first.file, path.join(cacheDirectory, 'sources', sha256(content), 'net.h5'));
    assert.deepEqual(
      [first.sha256, first.warning, await left()],
      [sha256(content), null, [`${sha256(content)}/net.h5`]],
    );
  });

  it('is downloaded again only if it changed on the server, when the URL has no checksum', async () => {
    answers = [file(content, '"one"'), file(content, '"one"'), file(other, '"two"')];
    const brought: string[] = [];
    const next = () => fetchSource(address, { cacheDirectory, fetching: (what) => void brought.push(what) });
    const [first, again, changed] = [await next(), await next(), await next()];
    const shown = address.replace(/\?.*/, '');
    assert.deepEqual(brought, [shown, shown]);
    assert.deepEqual(again, first);
    assert.deepEqual(
      requests.map((headers) => headers['if-none-match']),
      [undefined, '"one"', '"one"'],
    );
    assert.deepEqual(await readFile(changed.file), other);
    const said = /^http:\/\/127\.0\.0\.1:\d+\/models\/net\.h5 .*pinned.* \(its ETag is "one"\); .* #sha256=/;
    assert.match(first.warning ?? '', said);
  });

  it('is cached separately for each query string', async () => {
    answers = [file(content, '"one"'), file(other, '"one"')];
    await fetchIt();
    assert.equal((await fetchIt('&version=2')).sha256, sha256(other));
  });

  it('is downloaded again if its cached copy is corrupt', async () => {
    answers = [file(content)];
    const { file: place } = await fetchIt(pin);
    await writeFile(place, 'damaged');
    assert.deepEqual(await readFile((await fetchIt(pin)).file), content);
    assert.equal(requests.length, 2);
  });

  it("is downloaded again if the cache's metadata about it is corrupt", async () => {
    answers = [file(content)];
    await fetchIt();
    const notes = path.join(cacheDirectory, 'sources', 'addresses');
    for (const note of await readdir(notes)) await writeFile(path.join(notes, note), '{"version":');
    assert.deepEqual(await readFile((await fetchIt()).file), content);
    assert.equal(requests.length, 2);
  });

  it('is accepted with the aws-chunked content encoding that some S3 uploads set', async () => {
    answers = [(response) => void response.writeHead(200, { 'content-encoding': 'aws-chunked' }).end(content)];
    assert.deepEqual(await readFile((await fetchIt(pin)).file), content);
  });

  it('is completed with a range request after the connection drops', async () => {
    answers = [cutOff, cutOff, file(content)];
    assert.deepEqual(await readFile((await fetchIt(pin)).file), content);
    const ranges = requests.map(({ range }) => range);
    assert.equal(ranges[0], undefined);
    assert.match(String(ranges[2]), /^bytes=\d{6}-$/);
    assert.deepEqual(
      requests.map((headers) => headers['if-range']),
      [undefined, etagOf(content), etagOf(content)],
    );
  });

  it('is downloaded completely even if the server sends less than the requested range', async () => {
    const part: Answer = (response, { range }) => {
      const from = Number(/\d+/.exec(range ?? '')?.[0]);
      const bytes = content.subarray(from, from + 50_000);
      response.writeHead(206, {
        etag: etagOf(content),
        'content-length': bytes.length,
        'content-range': `bytes ${from}-${from + bytes.length - 1}/${content.length}`,
      });
      response.end(bytes);
    };
    answers = [cutOff, part, file(content)];
    assert.deepEqual(await readFile((await fetchIt()).file), content);
    assert.equal(requests.length, 3);
  });

  it('is downloaded from the start if the server answers a resume request with 304', async () => {
    answers = [cutOff, status(304), file(content)];
    assert.deepEqual(await readFile((await fetchIt()).file), content);
    assert.deepEqual([requests[1]?.['if-none-match'], requests[2]?.range], [undefined, undefined]);
  });

  it('is downloaded from the start instead of resumed if its ETag is weak', async () => {
    answers = [cutOffWith('W/"one"'), file(content)];
    assert.deepEqual(await readFile((await fetchIt()).file), content);
    assert.deepEqual([requests.length, requests[1]?.range, requests[1]?.['if-range']], [2, undefined, undefined]);
  });

  it('is downloaded from the start if it changes on the server during the download', async () => {
    answers = [cutOff, file(other)];
    const { file: place } = await fetchIt();
    assert.match(String(requests[1]?.range), /^bytes=/);
    assert.deepEqual(await readFile(place), other);
  });

  it('is completed from the partial file that an earlier failed download left', async () => {
    answers = [cutOff];
    await assert.rejects(fetchIt(pin, { triesMax: 1 }), { code: 'SourceNotFound' });
    answers = [file(content)];
    assert.deepEqual(await readFile((await fetchIt(pin)).file), content);
    assert.match(String(requests[1]?.range), /^bytes=\d+-$/);
    assert.deepEqual(await left(), [`${sha256(content)}/net.h5`]);
  });

  it('is requested again after a transient error, but not after a permanent one', async () => {
    answers = [status(503), status(429), file(content)];
    await fetchIt(pin);
    assert.equal(requests.length, 3);
    answers = [status(404)];
    await assert.rejects(fetchIt(), {
      code: 'SourceNotFound',
      message: /net\.h5 .* 404/,
    });
    assert.equal(requests.length, 4);
  });

  it('is rejected on a digest mismatch and leaves no files in the cache', async () => {
    answers = [file(other)];
    const message = new RegExp(`net\\.h5: found sha256=${sha256(other)}; expected sha256=${sha256(content)}$`);
    await assert.rejects(fetchIt(pin), { code: 'ModelInvalid', message });
    assert.deepEqual(await left(), []);
  });

  it('is rejected for a wrong checksum even if it is already cached', async () => {
    answers = [file(other)];
    await fetchIt();
    await assert.rejects(fetchIt(pin), { code: 'ModelInvalid', message: /expected sha256=/ });
    assert.equal(requests[1]?.['if-none-match'], etagOf(other));
  });
});

const dripping: Answer = (response) => {
  response.writeHead(200);
  const drip = setInterval(() => response.write('x'), 2);
  response.once('close', () => clearInterval(drip));
};
/** Begins well, and then gives a byte at a time until the file ends. */
const trickling: Answer = (response) => {
  response.writeHead(200).write(Buffer.alloc(1000));
  let left = 200;
  const drip = setInterval(() => (left-- > 0 ? response.write('x') : response.end()), 2);
  response.once('close', () => clearInterval(drip));
};
const endless: Answer = (response) => {
  const more = (): void => {
    while (!response.destroyed && response.write(content));
  };
  response.writeHead(200).on('drain', more);
  more();
};
const packed: Answer = (response) =>
  void response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(Buffer.alloc(5_000_000)));
const chunked: Answer = (response) => void response.writeHead(200).end(content);
const short: Answer = (response) =>
  void response.writeHead(200, { 'content-length': 1000 }).write('x', () => response.destroy());

describe("a download fails, with an error that hides the URL's secrets", () => {
  const laterPart =
    (etag: string, range: string): Answer =>
    (response, headers) => {
      if (headers.range === undefined) return cutOff(response, headers);
      response.writeHead(206, { etag, 'content-range': range.replace('FROM', /\d+/.exec(headers.range)?.[0] ?? '') });
      response.end('x');
    };
  const otherPart = laterPart('"other"', 'bytes FROM-299999/300000');
  const wrongRange = laterPart(etagOf(content), 'bytes 0-9/10');
  const leadsTo =
    (location: string): Answer =>
    (response) =>
      void response.writeHead(302, { location }).end();
  const silent: Answer = (response) => void response.writeHead(200, { 'content-length': 10 }).write('x');
  const cases: readonly (readonly [what: string, answer: Answer, more: object, message: RegExp])[] = [
    ['a file over the size limit', file(content), { bytesMax: 1000 }, /it has 300000 bytes; expected at most 1000$/],
    ['an oversized file without Content-Length', chunked, { bytesMax: 1000 }, /it has more than 1000 bytes$/],
    [
      'a server that stops sending',
      silent,
      { silenceMilliseconds: 20, triesMax: 1 },
      /fewer than 65536 bytes in 20 ms/,
    ],
    [
      'a server that sends one byte at a time',
      dripping,
      { silenceMilliseconds: 20, triesMax: 1 },
      /fewer than 65536 bytes in 20 ms/,
    ],
    [
      'a server that slows down to one byte at a time',
      trickling,
      { silenceMilliseconds: 50, progressBytes: 1000, triesMax: 1 },
      /fewer than 1000 bytes in 50 ms/,
    ],
    ['a gzip-encoded response', packed, {}, /content-encoding gzip/],
    ['an endless response', endless, { bytesMax: 1_000_000 }, /it has more than 1000000 bytes$/],
    ['a response shorter than its Content-Length', short, { triesMax: 1 }, /cannot be downloaded: terminated: /],
    ['a range response with a different ETag', otherPart, { triesMax: 2 }, /ETag "other"; expected "[0-9a-f]{8}"/],
    [
      'a range response at the wrong offset',
      wrongRange,
      { triesMax: 2 },
      /found the range bytes 0-9\/10; expected \d+-/,
    ],
    ['a redirect to a local file', leadsTo('file:///etc/passwd'), {}, /redirects to file:; expected http\(s\)/],
    ['a redirect loop', leadsTo('/models/net.h5'), {}, /redirects \(10\)$/],
    ['a server that always returns 304', status(304), {}, / 304 Not Modified \(3 tries\)$/],
    ['a server that always returns 500', status(500), {}, / 500 Internal Server Error \(3 tries\)$/],
  ];
  for (const [what, answer, more, message] of cases) {
    it(`for ${what}`, async () => {
      answers = [answer];
      await assert.rejects(fetchIt('', more), (thrown: Error) => {
        assert.match(thrown.message, message);
        assert.match(
          thrown.message,
          /^spec\.model\.source: http:\/\/127\.0\.0\.1:\d+\/models\/net\.h5 cannot be downloaded: /,
        );
        assert.doesNotMatch(thrown.message, /secret/);
        return true;
      });
    });
  }

  it('a download that gets a 404 closes the connection without waiting for the response body', async () => {
    let closed: Promise<unknown> = Promise.resolve();
    answers = [
      (response) => {
        closed = once(response, 'close');
        response.writeHead(404).write('no, because');
      },
    ];
    await assert.rejects(fetchIt(), { code: 'SourceNotFound' });
    await closed;
  });
});
