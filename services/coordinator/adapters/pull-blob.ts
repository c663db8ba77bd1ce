// Downloads a blob from a trainer into the store. Pulling is faster than an upload: the flow-control window of a Node
// gRPC server is only 64 KiB per round trip, while a client's is a hundred times larger.

import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { callRetries } from '@thaw/common/wire/client/calls.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import { fetchChunks } from '@thaw/common/wire/client/fetch-pieces.ts';
import { withPeer } from '@thaw/common/wire/client/peer-client.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { BlobStore, StoredBlob } from '@thaw/results/output-folder/blob-store.ts';

export interface OfferedBlob {
  /** The trainer's address as host:port. */
  readonly address: string;
  /** Name under which the trainer serves the blob. The digest is unknown until the transfer ends. */
  readonly name: string;
}

/** Downloads the blob, resuming after a broken connection. Throws StorageFailed or the connection error. */
export function pullBlob(store: BlobStore, { address, name }: OfferedBlob, access: ClientAccess): Promise<StoredBlob> {
  let offset = 0;
  const policy = callRetries(`downloading from ${address}`, {}, () => offset);
  return store.write((append) => {
    const pull = async (client: BlobsClient): Promise<void> => {
      for await (const { data } of fetchChunks(client, { digest: name, offset })) {
        await append(data);
        offset += data.length;
      }
    };
    const attempt = () =>
      withPeer(address, access, pull).catch((thrown: unknown) => {
        if (offset > 0 || thrown instanceof ThawError) throw thrown;
        // A trainer that was never reached is not tried again.
        throw new ThawError('TrainerLost', `cannot download from ${address}: ${toThawError(thrown).message}`);
      });
    return retry(attempt, policy);
  });
}
