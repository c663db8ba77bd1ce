// A simulated S3 bucket on loopback, with any number of distinct clips, first-byte latency, faults and counters. It does
// not check signatures; s3-server.ts starts a real server that does.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

export interface BucketOptions {
  /** Clip i is s3://data/clips/class(i % classes)/i.mp4. Its content is that of `videos[i % videos.length]`. */
  readonly clips: number;
  readonly classes: number;
  /** Returns another key for a clip. */
  readonly keyOf?: (clip: number) => string;
  readonly videos: readonly Buffer[];
  /** Further objects, by key. */
  readonly objects?: ReadonlyMap<string, Buffer>;
  /** Each clip is padded to this size. */
  readonly clipBytes: number;
  readonly latencyMilliseconds: number;
  /** The bandwidth that all transfers share. Default: unlimited. */
  readonly bytesPerSecond?: number;
  /** The address to listen on. Default: loopback. */
  readonly host?: string;
}

/** The fractions of requests that get 503 SlowDown, and that stop sending in the middle of their response. */
export interface BucketFaults {
  readonly refused?: number;
  readonly stalled?: number;
  /** Requests for objects with this HTTP method get 403. */
  readonly deniedMethod?: string;
  /** Requests for objects whose key starts with this get 403. */
  readonly deniedPrefix?: string;
  /** The keys of objects in an archive tier that the listing does not show. */
  readonly archived?: readonly string[];
  /** Whether the connection from this port is reset. */
  readonly isCutOff?: (port: number) => boolean;
}

export interface SimulatedBucket {
  /** The variables with which Thaw finds the bucket. */
  readonly env: NodeJS.ProcessEnv;
  /** `downloads` counts whole clips; a range counts as its fraction. `featureBytes` were read from uploads. */
  readonly counts: Record<'downloads' | 'refused' | 'stalled' | 'uploads' | 'uploadedBytes' | 'featureBytes', number>;
  /** The keys that were requested with presigned URLs, as trainers do. */
  readonly presigned: Set<string>;
  /** A clip's number, or the bytes of an uploaded object. */
  readonly objects: ReadonlyMap<string, number | Buffer>;
  delete(key: string): void;
  faults: BucketFaults;
  latencyMilliseconds: number;
  close(): void;
}

export async function startSimulatedBucket(options: BucketOptions): Promise<SimulatedBucket> {
  const {
    clips,
    classes,
    clipBytes,
    host = '127.0.0.1',
    keyOf = (i) => `clips/class${i % classes}/${i}.mp4`,
  } = options;
  const objects = new Map<string, number | Buffer>(Array.from({ length: clips }, (_, i) => [keyOf(i), i]));
  for (const [key, bytes] of options.objects ?? []) objects.set(key, bytes);
  const counts = { downloads: 0, refused: 0, stalled: 0, uploads: 0, uploadedBytes: 0, featureBytes: 0 };
  let [keys, requests] = [[...objects.keys()].sort(), 0];
  const sizeOf = (key: string): number => (objects.get(key) as Partial<Buffer>).length ?? clipBytes;
  let linkFreeAt = 0;
  const transmit = async ({ length }: Buffer): Promise<void> => {
    if (!options.bytesPerSecond) return;
    linkFreeAt = Math.max(linkFreeAt, performance.now()) + (1000 * length) / options.bytesPerSecond;
    await delay(Math.max(0, linkFreeAt - performance.now()));
  };

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://bucket');
    const refuse = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    // Multiples of the golden ratio spread the faults and latencies evenly, without a random seed.
    const draw = (++requests * 0.618_033_988_75) % 1;
    const [body] = await Promise.all([buffer(request), delay(bucket.latencyMilliseconds * (0.5 + draw))]);
    const { refused = 0, stalled = 0, deniedMethod, deniedPrefix, archived, isCutOff } = bucket.faults;
    if (isCutOff?.(request.socket.remotePort ?? 0)) return response.destroy();
    counts.refused += Number(draw < refused);
    if (draw < refused) return refuse(503, 'SlowDown');
    const key = decodeURIComponent(pathname.split('/').slice(2).join('/'));
    if (key === '') return response.end(listing(keys, searchParams, sizeOf));
    if (request.method === deniedMethod || (deniedPrefix && key.startsWith(deniedPrefix)))
      return refuse(403, 'AccessDenied');
    if (archived?.includes(key)) return refuse(403, 'InvalidObjectState');
    if (searchParams.has('X-Amz-Signature')) bucket.presigned.add(key);
    if (request.method === 'PUT') {
      await transmit(body);
      counts.uploads += 1;
      metadata.set(
        body,
        Object.entries(request.headers).filter(([name]) => name.startsWith('x-amz-meta-')),
      );
      counts.uploadedBytes += body.length;
      keys = [...objects.set(key, body).keys()].sort();
      return response.writeHead(200, { etag: etagOf(key) }).end();
    }
    if (request.method === 'DELETE') {
      bucket.delete(key);
      return response.writeHead(204).end();
    }
    const object = objects.get(key);
    if (object === undefined) return refuse(404, 'NoSuchKey');
    const part = writeHead(response, key, typeof object === 'number' ? clipOf(object, options) : object);
    const sent = draw >= 1 - stalled ? part.subarray(0, part.length >> 1) : part;
    if (typeof object === 'number') counts.downloads += sent.length / clipBytes;
    else counts.featureBytes += sent.length;
    await transmit(sent);
    counts.stalled += Number(sent !== part);
    return sent === part ? response.end(part) : response.write(sent);
  }

  const server = createServer((request, response) => serve(request, response).catch(() => response.destroy()));
  await once(server.listen(0, host), 'listening');
  const bucket: SimulatedBucket = {
    env: {
      AWS_ENDPOINT_URL: `http://${host}:${(server.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    counts,
    objects,
    presigned: new Set(),
    delete(key) {
      objects.delete(key);
      keys = keys.filter((other) => other !== key);
    },
    faults: {},
    latencyMilliseconds: options.latencyMilliseconds,
    close: () => server.close().closeAllConnections(),
  };
  return bucket;
}

/** The video, followed by an MP4 `free` box that holds the clip's number. */
function clipOf(clip: number, { videos, clipBytes }: BucketOptions): Buffer {
  const video = videos[clip % videos.length] as Buffer;
  const padded = Buffer.concat([video], clipBytes);
  padded.write(`free${clip}`, padded.writeUInt32BE(clipBytes - video.length, video.length));
  return padded;
}

/** Sends the headers, and returns the requested range of the object. */
/** The user-defined metadata of each uploaded object. */
const metadata = new WeakMap<Buffer, [string, string | string[] | undefined][]>();

function writeHead(response: ServerResponse, key: string, object: Buffer): Buffer {
  const [range, from = 0, to] = /^bytes=(\d+)-(\d*)$/.exec(response.req.headers.range ?? '') ?? [];
  const part = object.subarray(Number(from), to ? Number(to) + 1 : undefined);
  const position = range && { 'content-range': `bytes ${from}-${Number(from) + part.length - 1}/${object.length}` };
  response.writeHead(range ? 206 : 200, {
    etag: etagOf(key),
    'content-length': part.length,
    ...position,
    ...Object.fromEntries(metadata.get(object) ?? []),
  });
  return part;
}

/** One page of ListObjectsV2. */
function listing(keys: readonly string[], query: URLSearchParams, sizeOf: (key: string) => number): string {
  const [prefix, after] = [
    query.get('prefix') ?? '',
    query.get('continuation-token') ?? query.get('start-after') ?? '',
  ];
  const names = new Set<string>();
  let first = 0;
  for (let step = 2 ** 30; step >= 1; step /= 2) {
    const key = keys[first + step - 1];
    if (key !== undefined && (key <= after || key < prefix)) first += step;
  }
  for (let i = first; keys[i]?.startsWith(prefix); i++) {
    const key = keys[i] as string;
    const name = (query.has('delimiter') && key.slice(0, key.indexOf('/', prefix.length) + 1)) || key;
    if (name > after && names.add(name).size > 1000) break;
  }
  const page = [...names].slice(0, 1000);
  const entries = page.map((name) =>
    name.endsWith('/')
      ? `<CommonPrefixes><Prefix>${name}</Prefix></CommonPrefixes>`
      : `<Contents><Key>${name}</Key><ETag>${etagOf(name)}</ETag><Size>${sizeOf(name)}</Size></Contents>`,
  );
  const next = names.size > 1000 ? `<NextContinuationToken>${page.at(-1)}</NextContinuationToken>` : '';
  return `<ListBucketResult><IsTruncated>${next !== ''}</IsTruncated>${next}${entries.join('')}</ListBucketResult>`;
}

function etagOf(key: string): string {
  return `"${createHash('md5').update(key).digest('hex')}"`;
}
