// The connection to nats-server. It counts as lost after being disconnected for longer than brokerTimeoutMilliseconds.
// The launcher restarts a killed broker, and pending writes are then retried.

import { connect, type NatsConnection } from '@nats-io/transport-node';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { expectRole } from '@thaw/common/certificates/role.ts';
import { addressOf } from '@thaw/common/environment/address.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { messageOf, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { requireLargeMessages } from '@thaw/common/wire/frames/broker-limit.ts';

/** How long to wait for a disconnected broker. Exceeds the sum of the launcher's restart delays. */
export const brokerTimeoutMilliseconds = 30_000;
const retryMilliseconds = 250;
/** Timeout of one connection attempt. On a busy node, the DNS lookup alone can take seconds. */
const connectMilliseconds = 10_000;

export interface BrokerOptions {
  /** nats://[user:password@]host[:port], or tls://… */
  readonly url: string;
  /** Name of the connection, shown by the broker's own tools. */
  readonly name: string;
  /** The coordinator's TLS certificates, or null to connect without them. */
  readonly certificates: Certificates | null;
  /** How long to wait for a broker that does not listen yet; 0 by default, for brokers that are not being restarted. */
  readonly patienceMilliseconds?: number;
  /** Called with the error of each failed attempt that will be retried. */
  readonly failed?: (error: Error) => void;
}

/**
 * Connects to the broker. Throws BrokerLost, and does not retry if the broker's max_payload is too small for gradients.
 */
export async function connectBroker({
  patienceMilliseconds = 0,
  failed,
  ...options
}: BrokerOptions): Promise<NatsConnection> {
  const started = performance.now();
  return retry(() => connectOnce(options), {
    pauseAfter(thrown) {
      const isFinal = thrown instanceof ThawError && thrown.code === 'SetupMissing';
      if (isFinal || performance.now() - started >= patienceMilliseconds) throw thrown;
      failed?.(thrown as Error);
      return retryMilliseconds;
    },
  });
}

async function connectOnce({ url, name, certificates }: BrokerOptions): Promise<NatsConnection> {
  const { host, port, isSecured, credentials } = parseServerAddress(url);
  const servers = addressOf(host, port);
  const { auth_token: token, ...user } = { auth_token: undefined, ...credentials };
  const connecting = connect({
    servers,
    name,
    ...user,
    ...(token !== undefined && { token }),
    ...(isSecured && { tls: tlsOptions(certificates) }),
    // The broker may announce other addresses of its machine, which need not be reachable from here.
    ignoreClusterUpdates: true,
    maxReconnectAttempts: -1,
    // By default the client gives up for good after two refusals, and a server that is only starting may refuse.
    ignoreAuthErrorAbort: true,
    reconnectTimeWait: retryMilliseconds,
    pingInterval: 2000,
    maxPingOut: 2,
    timeout: connectMilliseconds,
  });
  const connection = await connecting.catch((cause: unknown) => {
    throw new ThawError('BrokerLost', `cannot reach nats-server at ${servers}: ${messageOf(cause)}`, { cause });
  });
  try {
    requireLargeMessages(connection.info?.max_payload ?? 0, servers);
    return connection;
  } catch (thrown) {
    await connection.close();
    throw thrown;
  }
}

/** TLS options, which the client passes to Node unchanged. */
function tlsOptions(certificates: Certificates | null) {
  return { ...certificates, handshakeFirst: true, checkServerIdentity: expectRole('broker') };
}

/**
 * Calls `lost` at most once: when the connection was down for too long, lacks a permission, or was closed by an error.
 * Resolves when it is closed.
 */
export async function watchBroker(
  broker: Pick<NatsConnection, 'status' | 'closed'>,
  patienceMilliseconds: number,
  lost: (message: string) => void,
): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  let refusal = '';
  let isLost = false;
  const lose = (message: string): void => {
    if (!isLost) lost(message);
    isLost = true;
  };
  const tooLong = (): void => lose(`nats-server has been unreachable for ${patienceMilliseconds / 1000} s${refusal}`);
  for await (const status of broker.status()) {
    if (status.type === 'disconnect' || status.type === 'staleConnection') {
      timer ??= setTimeout(tooLong, patienceMilliseconds);
    } else if (status.type === 'reconnect') {
      clearTimeout(timer);
      timer = undefined;
      refusal = '';
    } else if (status.type === 'error') {
      const { name, message } = status.error;
      if (name === 'PermissionViolationError') lose(`nats-server denied permission: ${message}`);
      refusal = `; last error: ${message}`;
    }
  }
  clearTimeout(timer);
  const error = await broker.closed();
  if (error) lose(`the connection to nats-server was closed: ${error.message}`);
}
