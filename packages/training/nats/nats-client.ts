// A NATS client for bulk frames, with plain subscriptions, zero-copy payloads and socket backpressure. After losing the
// connection, it reconnects for a few seconds and restores subscriptions; messages published in between are dropped,
// never queued. An unrecoverable loss is reported once, as BrokerLost.

import { setTimeout as delay } from 'node:timers/promises';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { type Connection, connectOnce } from './connection.ts';

export interface NatsClientOptions {
  /** The broker's URL: nats://[user:password@]host[:port], or tls://… */
  readonly url: string;
  /** The trainer's TLS client certificates, if any. */
  readonly certificates?: Certificates | null;
  /** The client's name in the broker's own tools. */
  readonly name: string;
  /** Called when the connection is permanently lost: once, and never after close(). */
  onLost(error: ThawError): void;
  /** Called when the socket has drained, so a waiting sender can continue. */
  onDrain(): void;
  /** How long to try again, in milliseconds; default 3000. Longer only where the broker may restart. */
  readonly reconnectMilliseconds?: number;
  /**
   * How long a first attempt may take, in milliseconds; default 2000. Each further attempt may take twice as long, up
   * to five times the first, because a busy machine is slow.
   */
  readonly connectMilliseconds?: number;
}

export interface NatsClient {
  /** Largest message that the broker accepts, in bytes. */
  readonly maxPayload: number;
  /** The IP address through which the broker was first reached. */
  readonly localHost: string;
  /** Published bytes that have not been handed to the OS yet. */
  pendingBytes(): number;
  /** Sends a message, or drops it and returns false if disconnected. `parts` must not change until it has been sent. */
  publish(subject: string, parts: readonly Uint8Array[]): boolean;
  /**
   * Subscribes to a subject. The payload is aligned to 8 bytes and valid only during the call. Returns a function that
   * ends the subscription.
   */
  subscribe(subject: string, onMessage: (payload: Uint8Array) => void): () => void;
  /**
   * Resolves when a PING/PONG round trip confirms that the broker has processed all earlier messages. After a
   * disconnect, the round trip is repeated once subscriptions are restored. Throws BrokerLost if reconnecting fails.
   */
  flush(): Promise<void>;
  close(): Promise<void>;
}

interface Subscription {
  readonly subject: string;
  onMessage(payload: Uint8Array): void;
}

interface State {
  readonly options: NatsClientOptions;
  readonly subscriptions: Map<number, Subscription>;
  connection: Connection | null;
  closed: boolean;
}

const retryMilliseconds = 100;
/**
 * Maximum connect timeout, as a multiple of the first. Longer timeouts would delay recovery from a network outage,
 * because a pending attempt does not notice that the network is back.
 */
const connectGrowthMax = 5;

/** Connects, retrying for as long as a reconnect would. Throws BrokerLost. */
export async function connectNats(options: NatsClientOptions): Promise<NatsClient> {
  const state: State = { options, subscriptions: new Map(), connection: null, closed: false };
  await connect(state, null);
  const maxPayload = state.connection?.maxPayload ?? 0;
  let nextId = 1;
  return {
    maxPayload,
    localHost: state.connection?.localHost ?? '',
    pendingBytes: () => state.connection?.pendingBytes() ?? 0,
    publish(subject, parts) {
      if (!state.connection) return false;
      state.connection.publish(subject, parts);
      return true;
    },
    subscribe(subject, onMessage) {
      const id = nextId++;
      state.subscriptions.set(id, { subject, onMessage });
      state.connection?.send(`SUB ${subject} ${id}\r\n`);
      return () => {
        if (state.subscriptions.delete(id)) state.connection?.send(`UNSUB ${id}\r\n`);
      };
    },
    flush: () => flush(state),
    async close() {
      state.closed = true;
      await state.connection?.close();
      state.connection = null;
    },
  };
}

async function flush(state: State): Promise<void> {
  while (!state.closed) {
    const { connection } = state;
    const isFlushed = await connection?.flush().then(
      () => true,
      () => false,
    );
    if (isFlushed) return;
    if (!state.closed) await delay(retryMilliseconds);
  }
  throw new ThawError('BrokerLost', 'no connection to NATS');
}

/** Retries connecting until the reconnect timeout. The error includes the last failure. */
async function connect(state: State, lostBecause: ThawError | null): Promise<void> {
  const { url, name, certificates = null, onDrain } = state.options;
  const { reconnectMilliseconds = 3000, connectMilliseconds = 2000 } = state.options;
  const address = parseServerAddress(url);
  const where = `NATS at ${address.host}:${address.port}`;
  const start = performance.now();
  for (let attempt = 0; ; attempt++) {
    try {
      const connection = await connectOnce(address, {
        name,
        certificates,
        connectMilliseconds: connectMilliseconds * Math.min(connectGrowthMax, 2 ** attempt),
        onMessage: (id, payload) => state.subscriptions.get(id)?.onMessage(payload),
        onDrain,
        onLost: (error) => lost(state, error),
      });
      if (state.closed) return connection.close();
      state.connection = connection;
      for (const [id, { subject }] of state.subscriptions) connection.send(`SUB ${subject} ${id}\r\n`);
      if (lostBecause) onDrain();
      return;
    } catch (thrown) {
      const error = toThawError(thrown, 'BrokerLost');
      const seconds = (performance.now() - start) / 1000;
      if (state.closed) return;
      if (error.data.fatal || seconds * 1000 > reconnectMilliseconds) {
        const before = lostBecause ? `${lostBecause.message}; then ` : '';
        const message = `${where}: ${before}not reachable for ${seconds.toFixed(1)} s: ${error.message}`;
        throw new ThawError('BrokerLost', message, { cause: error });
      }
      await delay(retryMilliseconds);
    }
  }
}

function lost(state: State, error: ThawError): void {
  if (state.closed) return;
  state.connection = null;
  if (error.data.fatal) {
    state.closed = true;
    state.options.onLost(error);
    return;
  }
  connect(state, error).catch((thrown: unknown) => {
    state.closed = true;
    state.options.onLost(toThawError(thrown, 'BrokerLost'));
  });
}
