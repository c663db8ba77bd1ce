// Counts the bytes that an S3 server sends, by object and client. The Host header is preserved, so signatures stay valid.

import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface Download {
  /** BUCKET/KEY. */
  readonly object: string;
  /** The client's IP address. */
  readonly client: string;
  bytes: number;
}

export async function startCountingProxy(target: string) {
  const { hostname, port } = new URL(target);
  const downloads: Download[] = [];
  const server = createServer((incoming, outgoing) => {
    const { method, url: path = '', headers, socket } = incoming;
    const object = decodeURIComponent(new URL(path, target).pathname.slice(1));
    const download = { object, client: socket.remoteAddress ?? '', bytes: 0 };
    if (method === 'GET') downloads.push(download);
    const forwarded = request({ hostname, port, method, path, headers }, (response) => {
      response.on('data', ({ length }: Buffer) => (download.bytes += length));
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    forwarded.on('error', () => outgoing.destroy());
    outgoing.on('close', () => outgoing.writableFinished || forwarded.destroy());
    incoming.pipe(forwarded);
  });
  await once(server.listen(0, hostname).unref(), 'listening');
  return { endpoint: `http://${hostname}:${(server.address() as AddressInfo).port}`, downloads };
}
