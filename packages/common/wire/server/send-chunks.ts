// The server side of Fetch: streams chunks with backpressure, and stops when the call is canceled.

import { type EventEmitter, once } from 'node:events';
import type { ServerWritableStream } from '@grpc/grpc-js';
import type { FetchChunk } from '@thaw/proto/gen/thaw/v1/FetchChunk.ts';
import type { FetchRequest__Output } from '@thaw/proto/gen/thaw/v1/FetchRequest.ts';

export type FetchCall = ServerWritableStream<FetchRequest__Output, FetchChunk>;

export interface Chunks {
  readonly totalBytes: number;
  /** Streams the bytes from an offset. Not called if none remain, so no file is opened needlessly. */
  data(offset: number): AsyncIterable<Buffer>;
  sent(bytes: number): void;
}

/** Sends the chunks and ends the call, unless it was canceled. The caller must handle errors from `data`. */
export async function sendChunks(call: FetchCall, chunks: Chunks): Promise<void> {
  const { totalBytes } = chunks;
  let { offset } = call.request;
  if (offset >= totalBytes) call.write({ offset, data: Buffer.alloc(0), totalBytes });
  else {
    for await (const chunk of chunks.data(offset)) {
      if (call.cancelled) return;
      const more = call.write({ offset, data: chunk, totalBytes });
      offset += chunk.length;
      chunks.sent(chunk.length);
      if (!more) await drained(call);
    }
  }
  call.end();
}

/** Resolves when the stream has drained or the call is canceled. */
export async function drained(call: EventEmitter & { readonly cancelled: boolean }): Promise<void> {
  if (call.cancelled) return;
  const settled = new AbortController();
  const { signal } = settled;
  try {
    await Promise.race([once(call, 'drain', { signal }), once(call, 'cancelled', { signal })]);
  } finally {
    settled.abort();
  }
}
