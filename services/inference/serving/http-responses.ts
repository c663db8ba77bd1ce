// HTTP responses and request body reading for `thaw serve`. Limits both the size of each body and the total bytes in
// flight.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export interface HttpResponse {
  readonly status: number;
  readonly body: unknown;
  /** Number of samples or prompts processed. */
  readonly samples?: number;
}

export const headers = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
};

export function sendJson(response: ServerResponse, { status, body }: HttpResponse): void {
  const retryHeader = status === 503 ? { 'retry-after': '1' } : {};
  response.writeHead(status, { ...headers, ...retryHeader, 'content-type': 'application/json' });
  response.end(`${JSON.stringify(body)}\n`);
}

/** Starts a stream of server-sent events. Returns a function that sends one event as JSON. */
export function openEvents(response: ServerResponse): (event: unknown) => void {
  response.writeHead(200, { ...headers, 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' });
  response.flushHeaders();
  return (event) => void response.write(`data: ${JSON.stringify(event)}\n\n`);
}

/** The server is at capacity. The client may retry. */
export class TooBusy extends ThawError {}
class TooLarge extends ThawError {}

export function tooBusy(): TooBusy {
  return new TooBusy('Cancelled', 'the server is busy; try again in a second');
}

const statuses: Readonly<Partial<Record<ThawError['code'], number>>> = { DataInvalid: 400, Cancelled: 503 };

export function errorResponse(error: ThawError): HttpResponse {
  const { code, message } = error;
  if (error instanceof TooBusy) return { status: 503, body: { error: message } };
  return { status: error instanceof TooLarge ? 413 : (statuses[code] ?? 500), body: { error: message, code } };
}

export interface Bodies {
  /**
   * Reads a request body and counts it against the memory budget until `work` finishes. Throws TooBusy, or DataInvalid
   * if it is too large.
   */
  read<T>(request: IncomingMessage, work: (body: Uint8Array) => Promise<T>): Promise<T>;
}

/** Memory budget for requests in flight, as a multiple of the maximum body size. */
const bodiesMax = 8;

/** `remedy` is appended to the error for an oversized body. */
export function createBodies(bytesMax: number, remedy: string): Bodies {
  let bufferedBytes = 0;
  return {
    async read(request, work) {
      requireUncompressed(request);
      const announced = Number(request.headers['content-length'] ?? bytesMax);
      const reservedBytes = Math.min(announced, bytesMax);
      if (bufferedBytes + reservedBytes > bodiesMax * bytesMax) throw tooBusy();
      bufferedBytes += reservedBytes;
      try {
        return await work(await bodyOf(request, { bytesMax, remedy }));
      } catch (thrown) {
        if (thrown instanceof TooLarge) request.resume(); // drain the body, so that the client receives the error
        throw thrown;
      } finally {
        bufferedBytes -= reservedBytes;
      }
    },
  };
}

/** Throws DataInvalid for a compressed body, which would be misinterpreted. */
function requireUncompressed({ headers: { 'content-encoding': encoding = 'identity' } }: IncomingMessage): void {
  if (encoding.toLowerCase() === 'identity') return;
  throw new ThawError('DataInvalid', `found a body compressed as ${encoding}; expected one that is not compressed`);
}

interface BodyLimit {
  readonly bytesMax: number;
  readonly remedy: string;
}

/** Throws TooLarge as soon as the limit is exceeded. */
async function bodyOf(request: IncomingMessage, { bytesMax, remedy }: BodyLimit): Promise<Uint8Array> {
  const pieces: Buffer[] = [];
  let length = 0;
  const requireFitting = (bytes: number): void => {
    if (bytes > bytesMax) throw new TooLarge('DataInvalid', `found a body of more than ${bytesMax} bytes; ${remedy}`);
  };
  requireFitting(Number(request.headers['content-length'] ?? 0));
  for await (const piece of request as AsyncIterable<Buffer>) {
    length += piece.length;
    requireFitting(length);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
