// Downloads a blob from a trainer into the store. Pulling is faster than an upload: the flow-control window of a Node
// gRPC server is only 64 KiB per round trip, while a client's is a hundred times larger.

import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { callRetries } from '@thaw/common/wire/client/calls.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import { withPeer } from '@thaw/common/wire/client/peer-client.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FetchChunk__Output } from '@thaw/proto/gen/thaw/v1/FetchChunk.ts';
import type { BlobStore, BlobWriter } from './blob-store.ts';

export interface OfferedBlob {
  /** The trainer's address as host:port. */
  readonly address: string;
  /** Name under which the trainer serves the blob. The digest is unknown until the transfer ends. */
  readonly name: string;
}

/** Downloads the blob, resuming after a broken connection. Throws StorageFailed or the connection error. */
export async function pullBlob(
  store: BlobStore,
  { address, name }: OfferedBlob,
  access: ClientAccess,
): Promise<{ readonly digest: string; readonly bytes: number }> {
  const writer = await store.writer();
  const pulled = { name, bytes: 0 };
  try {
    const attempt = async (): Promise<void> => {
      await withPeer(address, access, (client) => pullFrom(client, pulled, writer)).catch((thrown: unknown) => {
        if (pulled.bytes > 0 || thrown instanceof ThawError) throw thrown;
        // A trainer that was never reached is not tried again.
        throw new ThawError('TrainerLost', `cannot download from ${address}: ${toThawError(thrown).message}`);
      });
    };
    await retry(
      attempt,
      callRetries(`downloading from ${address}`, {}, () => pulled.bytes),
    );
  } catch (thrown) {
    await writer.abort();
    throw thrown;
  }
  return writer.finish();
}

async function pullFrom(
  client: BlobsClient,
  pulled: { readonly name: string; bytes: number },
  writer: BlobWriter,
): Promise<void> {
  const call = client.fetch({ digest: pulled.name, offset: pulled.bytes });
  let totalBytes = 0;
  try {
    for await (const chunk of call as AsyncIterable<FetchChunk__Output>) {
      totalBytes = chunk.totalBytes;
      if (chunk.offset !== pulled.bytes || pulled.bytes + chunk.data.length > totalBytes) {
        const found = `found ${chunk.data.length} bytes at ${chunk.offset}`;
        throw new ThawError('ProtocolViolation', `${found}; expected ${pulled.bytes} of ${totalBytes}`);
      }
      await writer.write(chunk.data);
      pulled.bytes += chunk.data.length;
    }
  } finally {
    call.cancel();
  }
  if (pulled.bytes < totalBytes) {
    throw new ThawError('BlobCorrupt', `the blob transfer ended after ${pulled.bytes} of ${totalBytes} bytes`);
  }
}
