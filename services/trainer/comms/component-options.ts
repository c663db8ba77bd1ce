// Builds the options for the components that the comms thread starts once the trainer is admitted: the blob exchange
// and the collectives.

import { hostOf, isWildcardHost } from '@thaw/common/environment/address.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { parseServerAddress, reachedAt } from '@thaw/common/wire/client/server-address.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { CollectiveServerOptions } from '@thaw/training/collective/server.ts';
import type { CommsOptions } from '@thaw/training/link/messages.ts';
import type { TrainerMetrics } from '../metrics.ts';
import { blobCache } from './blobs/blob-cache.ts';
import type { BlobExchangeOptions, BlobObserver } from './blobs/blob-exchange.ts';
import { brokerMilliseconds } from './reconnect-timeouts.ts';

/** `job`: the uid of the job whose trainers are served. */
export function exchangeOptions(
  options: CommsOptions,
  job: string,
): Omit<BlobExchangeOptions, 'coordinator' | 'patienceSeconds' | 'observer'> {
  const { incarnation, name, listen, certificates, token } = options;
  const cache = blobCache(`${options.cacheDirectory}/blobs`, weightDigestCache(options));
  return { incarnation, name, listen, access: { job, certificates, token }, cache };
}

export function blobObserver(
  metrics: Pick<TrainerMetrics, 'received' | 'served' | 'peerDropped'>,
  log: Pick<Logger, 'warn'>,
): BlobObserver {
  return {
    received: (bytes, from) => metrics.received(bytes, from === null ? 'coordinator' : 'trainer'),
    served: metrics.served,
    dropped(peer, reason, message) {
      log.warn({ peer: peer.name, address: peer.address, reason, message }, 'dropped a peer as a blob source');
      metrics.peerDropped(peer.name, reason);
    },
    unreachable: (reason) =>
      log.warn({ reason }, 'the coordinator cannot pull states from this trainer (THAW_TRAINER_LISTEN); pushing them'),
  };
}

export function collectiveOptions(
  options: CommsOptions,
  welcome: Pick<Welcome__Output, 'natsUrl' | 'uid' | 'runToken'>,
): Omit<CollectiveServerOptions, 'onWaiting' | 'onRefused'> {
  const { host } = parseServerAddress(welcome.natsUrl);
  return {
    // A guest that reaches the broker on loopback may be at the other end of a tunnel.
    mesh: { ...options.mesh, ...(isWildcardHost(host) && !options.isGuest && { brokerWildcard: host }) },
    natsUrl: reachedAt(welcome.natsUrl, hostOf(options.coordinator)),
    certificates: options.certificates,
    reconnectMilliseconds: brokerMilliseconds(options),
    uid: welcome.uid,
    runToken: welcome.runToken,
    incarnation: options.incarnation,
    name: options.name,
  };
}
