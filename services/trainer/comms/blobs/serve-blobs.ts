// A trainer's blob server. It serves cached and partly downloaded blobs to other trainers of the same run. It runs in
// the comms thread and limits the number of concurrent calls.

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { type sendUnaryData, status } from '@grpc/grpc-js';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { blobChunkBytes } from '@thaw/common/wire/client/blob-client.ts';
import type { Rules } from '@thaw/common/wire/server/check-callers.ts';
import { errorStatus } from '@thaw/common/wire/server/error-status.ts';
import { type Chunks, type FetchCall, sendChunks } from '@thaw/common/wire/server/send-chunks.ts';
import { type Access, type RunningServer, startServer } from '@thaw/common/wire/server/start-server.ts';
import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import { thawProto } from '@thaw/proto/load.ts';
import type { GrowingBlob } from './growing-blob.ts';

export interface ServedBlobs {
  /** The file of a verified blob that this host holds; null where it does not. */
  fileOf(digest: string): string | null;
  /** The blob with this digest that is still being downloaded, or null. */
  growing(digest: string): { readonly blob: GrowingBlob; readonly totalBytes: number } | null;
  /** The blob offered to the coordinator under this name, or null. */
  offered(name: string): Chunks | null;
  sent(bytes: number): void;
}

/**
 * Maximum concurrent calls. The coordinator assigns at most two peers to a trainer; the rest is for peers that return
 * after an interruption.
 */
export const servedCallsMax = 4;

const tooMany = {
  code: status.UNAVAILABLE,
  details: `this trainer is already serving the maximum of ${servedCallsMax} peers`,
};

/** Only trainers of the same job, and its coordinator, may fetch. */
const rules: Rules = { '/thaw.v1.Blobs/Fetch': { role: ['trainer', 'coordinator'], token: 'always' } };

export type PeerAccess = Omit<Access, 'rules' | 'refused'>;

/** Starts the server. `address`: host:port; port 0 takes a free one. */
export function serveBlobs(address: string, access: PeerAccess, blobs: ServedBlobs): Promise<RunningServer> {
  let calls = 0;
  const handlers: BlobsHandlers = {
    async Fetch(call) {
      const offered = blobs.offered(call.request.digest);
      // The coordinator is never kept waiting.
      if (offered) return sendChunks(call, offered);
      if (calls >= servedCallsMax) return void call.emit('error', tooMany);
      calls += 1;
      try {
        await sendChunks(call, await chunksOf(call, blobs));
      } catch (thrown) {
        call.emit('error', errorStatus(thrown));
      } finally {
        calls -= 1;
      }
    },
    Store: (_call, reply) => onlyFetch(reply),
    Pull: (_call, reply) => onlyFetch(reply),
    Keep: (_call, reply) => onlyFetch(reply),
    Locate: (_call, reply) => onlyFetch(reply),
    Hold: (_call, reply) => onlyFetch(reply),
  };
  return startServer(address, { ...access, rules, refused: () => undefined }, (server) =>
    server.addService(thawProto().Blobs.service, handlers),
  );
}

async function chunksOf({ request: { digest } }: FetchCall, blobs: ServedBlobs): Promise<Chunks> {
  const { sent } = blobs;
  const growing = blobs.growing(digest);
  if (growing) {
    const { blob, totalBytes } = growing;
    return { totalBytes, data: (offset) => blob.read(offset, totalBytes), sent };
  }
  const file = blobs.fileOf(digest);
  if (file === null) throw new ThawError('BlobNotFound', `${digest} is not in this trainer's cache`);
  const { size } = await stat(file).catch((cause: unknown) => {
    throw new ThawError('BlobNotFound', `${digest} is no longer in this trainer's cache`, { cause });
  });
  const data = (start: number): AsyncIterable<Buffer> =>
    createReadStream(file, { start, highWaterMark: blobChunkBytes });
  return { totalBytes: size, data, sent };
}

function onlyFetch(reply: sendUnaryData<never>): void {
  reply({ code: status.UNIMPLEMENTED, details: 'a trainer only serves Fetch; call the coordinator instead' });
}
