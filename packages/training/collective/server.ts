// The comms thread's side of the collective. It connects the pure exchange state machine to NATS, the clock and the
// compute thread's port, and makes no decisions about a step. Any error is fatal: the compute thread is notified once,
// and nothing is sent afterward.

import { setTimeout as delay } from 'node:timers/promises';
import type { MessagePort } from 'node:worker_threads';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { addressOf } from '@thaw/common/environment/address.ts';
import { type ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { collectGarbage, collectGarbageLater } from '@thaw/common/system/collect-garbage.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { requireLargeMessages } from '@thaw/common/wire/frames/broker-limit.ts';
import { identity64, type RefusalReason } from '@thaw/common/wire/frames/frame.ts';
import { type MeshObserver, type MeshSettings, openMesh } from '../nats/mesh.ts';
import { connectNats, type NatsClient } from '../nats/nats-client.ts';
import { machineMemory } from './machine-memory.ts';
import type { FromServer, ToServer } from './messages.ts';
import { type OpenExchange, openExchange } from './open-exchange.ts';

export interface CollectiveServerOptions extends MeshObserver {
  readonly natsUrl: string;
  readonly certificates?: Certificates | null;
  /** The job's UID, which is part of the NATS subjects. */
  readonly uid: string;
  /** 16 hex digits that identify the run, first in every frame. */
  readonly runToken: string;
  /** 16 hex digits that identify this process. */
  readonly incarnation: string;
  readonly name: string;
  /** Called when the members blocking the step change, with their names joined by ", "; empty if there are none. */
  readonly onWaiting: (who: string) => void;
  /**
   * Called with the number of frames dropped for a reason since the last call; at most once a second for each reason.
   */
  readonly onRefused: (reason: RefusalReason, count: number) => void;
  /**
   * Whether members on this machine read each other's chunks in memory; false: all go through the broker. Default true.
   */
  readonly isMemoryShared?: boolean;
  /** Settings of the direct links between members on different nodes. The default works only on loopback. */
  readonly mesh?: MeshSettings;
  /** How long to keep reconnecting after losing the connection, in milliseconds; default 3000. */
  readonly reconnectMilliseconds?: number;
}

/** How long closing waits for an unreachable broker. */
const leaveMilliseconds = 1000;

const loopbackMesh: MeshSettings = {
  port: 0,
  certificateFolder: null,
  isWithinNode: false,
  isPlaintextAllowed: false,
  env: {},
};

export interface CollectiveServer {
  /** Unsubscribes and disconnects from the broker; idempotent. */
  close(): Promise<void>;
}

/**
 * Returns the client if the broker's max_payload is large enough for gradient frames; otherwise closes it and throws.
 */
async function requirePayloadLimit(client: NatsClient, url: string): Promise<NatsClient> {
  const { host, port } = parseServerAddress(url);
  try {
    requireLargeMessages(client.maxPayload, addressOf(host, port));
    return client;
  } catch (thrown) {
    await client.close();
    throw thrown;
  }
}

/**
 * Connects to NATS and serves one collective per port. Throws BrokerLost or the error of requireLargeMessages(), and
 * also posts the error to the ports.
 */
export async function startCollectiveServer(
  ports: readonly MessagePort[],
  options: CollectiveServerOptions,
): Promise<CollectiveServer> {
  const exchanges = new Map<MessagePort, OpenExchange>();
  let failed = false;
  const leaveAll = (): void => {
    for (const one of exchanges.values()) one.leave();
    exchanges.clear();
  };
  const fail = (thrown: unknown): ThawError => {
    const error = toThawError(thrown);
    const message: FromServer = { kind: 'failed', code: error.code, message: error.message };
    if (!failed) for (const port of ports) port.postMessage(message);
    failed = true;
    leaveAll();
    return error;
  };
  const onDrain = (): void => {
    for (const one of exchanges.values()) one.drained();
  };
  const connect = async (): Promise<NatsClient> => {
    try {
      const connected = await connectNats({
        url: options.natsUrl,
        certificates: options.certificates ?? null,
        name: options.name,
        onLost: fail,
        onDrain,
        ...(options.reconnectMilliseconds === undefined
          ? {}
          : { reconnectMilliseconds: options.reconnectMilliseconds }),
      });
      return await requirePayloadLimit(connected, options.natsUrl);
    } catch (thrown) {
      throw fail(thrown);
    }
  };
  const client = await connect();
  const identity = {
    uid: options.uid,
    runToken: identity64(options.runToken, 'run token'),
    incarnation: identity64(options.incarnation, 'incarnation'),
  };
  const { certificates = null, mesh: settings = loopbackMesh } = options;
  const mesh = openMesh(client, { ...options, ...settings, certificates, onDrain });
  const localMemory = options.isMemoryShared === false ? null : machineMemory();
  const waiting = new Map<MessagePort, string>();
  /** The vector length of each port's most recent open(). */
  const lengths = new Map<MessagePort, number>();
  const callbacksFor = (port: MessagePort) => ({
    post: (message: FromServer): void => port.postMessage(message),
    fail,
    onWaiting(who: string): void {
      waiting.set(port, who);
      options.onWaiting([...waiting.values()].filter((names) => names !== '').join(', '));
    },
    onRefused: options.onRefused,
  });

  const receive = async (port: MessagePort, message: ToServer): Promise<void> => {
    if (failed) return;
    switch (message.kind) {
      case 'open': {
        exchanges.get(port)?.leave();
        exchanges.delete(port);
        await client.flush();
        const { opening } = message;
        const { length } = opening.memory;
        if (lengths.has(port) && lengths.get(port) !== length) collectGarbage();
        lengths.set(port, length);
        const opened = openExchange(mesh.transportFor(port, opening.generation.members), {
          ...identity,
          ...callbacksFor(port),
          opening,
          machineMemory: localMemory,
        });
        exchanges.set(port, opened);
        await client.flush();
        const reply: FromServer = { kind: 'opened', opening: opening.opening, machine: opened.machine };
        return port.postMessage(reply);
      }
      case 'begin':
      case 'written':
        return exchanges.get(port)?.receive(message);
      case 'close':
        exchanges.get(port)?.leave();
        exchanges.delete(port);
        mesh.transportFor(port, []);
        collectGarbageLater();
        // Without a connection there is no need to unsubscribe: reconnecting restores only active subscriptions.
        await Promise.race([client.flush().catch(() => {}), delay(leaveMilliseconds, undefined, { ref: false })]);
        return port.postMessage({ kind: 'closed' } satisfies FromServer);
    }
  };
  for (const port of ports) {
    // Messages are handled sequentially, because a second `open` may arrive while the first waits for the broker.
    let received: Promise<unknown> = Promise.resolve();
    port.on('message', (message: ToServer) => {
      received = received.then(() => receive(port, message)).catch(fail);
    });
  }

  let closing: Promise<void> | null = null;
  return {
    close() {
      closing ??= (async () => {
        leaveAll();
        await mesh.close();
        await client.close();
        for (const port of ports) port.close();
      })();
      return closing;
    },
  };
}
