// A fake public bucket named `data` on loopback, for tests. It paginates listings and supports range requests. It
// starts instantly, needs no Python, and can serve content that differs from its listing. Tests of signatures,
// permissions or writes need the real server in test/support/s3.

import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import type { TestContext } from 'node:test';
import { listeningPort } from '../../../../test/support/loopback-proxy.ts';

type Objects = Readonly<Record<string, string | Buffer>>;

const pageKeys = 4;

const etagOf = (content: string | Buffer): string => `"${createHash('md5').update(content).digest('hex')}"`;

export interface BucketQuirks {
  /** Returns the XML inside the 403 error that an object gets. */
  readonly errorOf?: (key: string) => string | undefined;
  readonly storageClassOf?: (key: string) => string;
  /** Returns an ETag as the listing has it. */
  readonly listedEtag?: (etag: string) => string;
}

/** Returns the endpoint. `listed` overrides the objects in listings, to simulate a later change. */
export async function smallBucket(
  context: TestContext,
  objects: Objects,
  listed = objects,
  quirks: BucketQuirks = {},
): Promise<string> {
  const server = createServer(({ url = '', headers }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://bucket');
    if (searchParams.has('list-type')) return response.end(pageOf(listed, searchParams, quirks));
    const key = decodeURIComponent(pathname.slice('/data/'.length));
    const error = quirks.errorOf?.(key);
    if (error) return response.writeHead(403).end(`<Error>${error}</Error>`);
    const content = objects[key];
    if (content === undefined) return response.writeHead(404).end();
    const [bytes, etag] = [Buffer.from(content), etagOf(content)];
    const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(headers.range ?? '') ?? [];
    if (first === undefined) return response.writeHead(200, { etag }).end(bytes);
    response.writeHead(206, { etag, 'content-range': `bytes ${first}-${last}/${bytes.length}` });
    return response.end(bytes.subarray(Number(first), Number(last) + 1));
  });
  return `http://127.0.0.1:${await listeningPort(context, server)}`;
}

function pageOf(objects: Objects, query: URLSearchParams, quirks: BucketQuirks): string {
  const { storageClassOf = () => 'STANDARD', listedEtag = String } = quirks;
  const prefix = query.get('prefix') ?? '';
  const entryOf = (key: string): string => {
    const folderEnd = query.has('delimiter') ? key.indexOf('/', prefix.length) + 1 : 0;
    if (folderEnd > 0)
      return `<CommonPrefixes><Prefix>${encodeURIComponent(key.slice(0, folderEnd))}</Prefix></CommonPrefixes>`;
    const content = objects[key] ?? '';
    const facts = `<Size>${Buffer.byteLength(content)}</Size><ETag>${listedEtag(etagOf(content))}</ETag>`;
    return `<Contents><Key>${encodeURIComponent(key)}</Key>${facts}<StorageClass>${storageClassOf(key)}</StorageClass></Contents>`;
  };
  const keys = Object.keys(objects).filter((key) => key.startsWith(prefix));
  const entries = [...new Set(keys.sort().map(entryOf))];
  const from = Number(query.get('continuation-token'));
  const to = from + pageKeys;
  const next = `<IsTruncated>${to < entries.length}</IsTruncated><NextContinuationToken>${to}</NextContinuationToken>`;
  return `<ListBucketResult><EncodingType>url</EncodingType>${next}${entries.slice(from, to).join('')}</ListBucketResult>`;
}
