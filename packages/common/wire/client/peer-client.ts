// A short-lived connection to another trainer, for one blob download. It fails immediately if the peer is down.

import { connectivityState, status } from '@grpc/grpc-js';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import { type ClientAccess, connectPeerBlobs } from './connect.ts';

const connectMilliseconds = 3000;

/** Connects for the duration of `work`. Throws an error with the code UNAVAILABLE if the peer is unreachable. */
export async function withPeer<T>(
  address: string,
  access: ClientAccess,
  work: (client: BlobsClient) => Promise<T>,
): Promise<T> {
  const client = connectPeerBlobs(address, access);
  try {
    await connected(client.getChannel(), Date.now() + connectMilliseconds);
    return await work(client);
  } finally {
    client.close();
  }
}

/** Waits until the connection is open. Unlike `waitForReady`, it does not retry after a failure. */
async function connected(channel: ReturnType<BlobsClient['getChannel']>, deadline: number): Promise<void> {
  for (;;) {
    const state = channel.getConnectivityState(true);
    if (state === connectivityState.READY) return;
    if (state === connectivityState.TRANSIENT_FAILURE) throw unavailable('connection failed');
    await new Promise<void>((resolve, reject) => {
      channel.watchConnectivityState(state, deadline, (error) =>
        error ? reject(unavailable(`no response within ${connectMilliseconds} ms`)) : resolve(),
      );
    });
  }
}

function unavailable(message: string): Error {
  return Object.assign(new Error(message), { code: status.UNAVAILABLE });
}
