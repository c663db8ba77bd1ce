// A fake Hugging Face Hub on loopback with one model. Tests can make it reject requests, drop connections or stop.

import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { posix } from 'node:path';
import { dropConnection } from '../../testing/drop-connection.ts';

export interface SmallHub {
  readonly endpoint: string;
  /** `GET /path` of each request, with its range and token if it has them. */
  readonly asked: string[];
  /** Content of the model's files by name; those of over 1000 bytes are listed as files in LFS. */
  files: Readonly<Record<string, Buffer>>;
  commit: string;
  /** Token that requests for files must have; null lets everybody fetch them. */
  token: string | null;
  /** If set, the status of every response, with no error details. */
  refusal: number | null;
  /** Rate-limit durations in seconds, one for each of the next responses. */
  readonly busy: number[];
  /** An expired token. Every request with it is rejected. */
  expired: string | null;
  /** Whether files are listed for the branch alone, as some mirrors do it. */
  listsBranches: boolean;
  /** Number of files on one page of a list. */
  pageFiles: number;
  /** Breaks the connection of the next file once so many of its bytes have been written to a file below the folder. */
  breaks: { readonly afterBytes: number; readonly folder: string } | null;
  /** Stops the server. */
  close(): Promise<void>;
}

const model = '/api/models/owner/net';

export async function smallHub(files: SmallHub['files']): Promise<SmallHub> {
  const server = createServer((request, response) => respond(hub, request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const hub: SmallHub = {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    asked: [],
    files,
    commit: 'a'.repeat(40),
    token: null,
    refusal: null,
    busy: [],
    expired: null,
    listsBranches: false,
    pageFiles: 1000,
    breaks: null,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
  return hub;
}

function respond(hub: SmallHub, { url = '', headers }: IncomingMessage, response: ServerResponse): void {
  const { range, authorization } = headers;
  hub.asked.push([url, range, authorization].filter((part) => part !== undefined).join(' '));
  const content = hub.files[url.replace(`/owner/net/resolve/${hub.commit}/`, '')];
  const refusal = refusalOf(hub, url, authorization);
  const busySeconds = hub.busy.shift();
  if (hub.refusal !== null) response.writeHead(hub.refusal).end();
  else if (busySeconds !== undefined) response.writeHead(429, { ratelimit: `"api";r=0;t=${busySeconds}` }).end();
  else if (authorization === `Bearer ${hub.expired}`) {
    response.writeHead(401, { 'x-error-message': 'Invalid credentials in Authorization header' }).end();
  } else if (refusal) response.writeHead(refusal[0], { 'x-error-code': refusal[1] }).end();
  else if (url.startsWith(`${model}/revision/`)) {
    response.end(JSON.stringify({ sha: hub.commit, cardData: { license: 'mit' } }));
  } else if (url.startsWith(model)) sendList(hub, url, response);
  else if (content) send(hub, { content, from: Number(/^bytes=(\d+)-$/.exec(range ?? '')?.[1] ?? 0) }, response);
  else response.writeHead(404, { 'x-error-code': 'EntryNotFound' }).end();
}

function refusalOf(
  { commit, token, listsBranches }: SmallHub,
  url: string,
  authorization: string | undefined,
): readonly [status: number, code: string] | null {
  const known = ['revision/main', `revision/${commit}`, `tree/${listsBranches ? 'main' : commit}`].map(
    (route) => `${model}/${route}`,
  );
  if (known.some((route) => /^(\/[\w-]+)?$/.test(url.replace(/\?.*/, '').replace(route, '')))) return null;
  if (url.startsWith(`${model}/`)) return [404, 'RevisionNotFound'];
  if (!url.startsWith('/owner/net/')) return [401, 'RepoNotFound'];
  if (token === null || authorization === `Bearer ${token}`) return null;
  return [authorization === undefined ? 401 : 403, 'GatedRepo'];
}

function sendList(hub: SmallHub, url: string, response: ServerResponse): void {
  const from = Number(new URL(url, 'http://x').searchParams.get('cursor') ?? 0);
  const to = from + hub.pageFiles;
  const folder = /\/tree\/[^/?]+\/([^?]+)/.exec(url)?.[1] ?? '.';
  const files = Object.entries(hub.files)
    .filter(([name]) => posix.dirname(name) === folder)
    .map(listed);
  const next = `<https://elsewhere.invalid${model}/tree/${hub.commit}?cursor=${to}>; rel="next"`;
  if (to < files.length) response.setHeader('link', next);
  response.end(JSON.stringify(files.slice(from, to)));
}

function send(hub: SmallHub, { content, from }: { content: Buffer; from: number }, response: ServerResponse): void {
  const rest = content.subarray(from);
  const about = { 'content-range': `bytes ${from}-${content.length - 1}/${content.length}` };
  response.writeHead(from > 0 ? 206 : 200, { 'content-length': rest.length, ...(from > 0 && about) });
  if (hub.breaks === null) response.end(rest);
  else void dropConnection(response, rest.subarray(0, hub.breaks.afterBytes), hub.breaks.folder);
  hub.breaks = null;
}

function listed([path, content]: [string, Buffer]): object {
  const blob = createHash('sha1').update(`blob ${content.length}\0`).update(content).digest('hex');
  const sha256 = createHash('sha256').update(content).digest('hex');
  const lfs = { lfs: { oid: sha256, size: content.length } };
  return { type: 'file', path, size: content.length, oid: blob, ...(content.length > 1000 && lfs) };
}
