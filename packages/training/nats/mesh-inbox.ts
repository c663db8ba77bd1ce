// The receiving side of the mesh: this trainer's nats-server and the subscriptions on it. The server starts when a peer
// first asks for it, and is replaced on the next request after it has failed.

import { inboxHost, userName } from '@thaw/common/network/broker-config.ts';
import { type Connection, connectOnce } from './connection.ts';
import { type LocalServer, type LocalServerOptions, startLocalServer } from './local-server.ts';
import type { NatsClient } from './nats-client.ts';
import type { Endpoint } from './peer-directory.ts';

export interface MeshInbox extends Pick<NatsClient, 'subscribe' | 'close'> {
  /** Resolves once messages that are sent to the endpoint reach the subscriptions. */
  endpoint(): Promise<Endpoint>;
}

interface Running {
  readonly server: LocalServer;
  readonly connection: Connection;
}

const connectMilliseconds = 15_000;

export function meshInbox(options: LocalServerOptions): MeshInbox {
  const subscriptions = new Map<number, { readonly subject: string; onMessage(payload: Uint8Array): void }>();
  let nextId = 1;
  let running: Running | null = null;
  /** The check or start in progress, which all requests share. */
  let pending: Promise<Endpoint> | null = null;
  const stop = async (): Promise<void> => {
    const stopping = running;
    running = null;
    stopping?.connection.destroy();
    await stopping?.server.stop();
  };
  const start = async (): Promise<Running> => {
    const server = await startLocalServer(options);
    try {
      const credentials = { user: userName(options.uid, 'inbox'), pass: server.inbox.password };
      const connection = await connectOnce(
        { host: inboxHost, port: server.inbox.port, isSecured: false, credentials },
        {
          name: 'inbox',
          certificates: null,
          isWebSocket: true,
          connectMilliseconds,
          onDrain: () => undefined,
          onMessage: (id, payload) => subscriptions.get(id)?.onMessage(payload),
          // Stopping the server tells the peers, which would otherwise keep sending to it.
          onLost: () => void server.stop(),
        },
      );
      for (const [id, { subject }] of subscriptions) connection.send(`SUB ${subject} ${id}\r\n`);
      return { server, connection };
    } catch (thrown) {
      await server.stop();
      throw thrown;
    }
  };
  const ensureRunning = async (): Promise<Endpoint> => {
    // A peer may notice a failure first, so the server has to answer a ping.
    await running?.connection.flush().catch(stop);
    running ??= await start();
    const { server, connection } = running;
    await connection.flush();
    return { host: options.host, port: server.peers.port, password: server.peers.password };
  };
  return {
    endpoint() {
      pending ??= ensureRunning().finally(() => {
        pending = null;
      });
      return pending;
    },
    subscribe(subject, onMessage) {
      const id = nextId++;
      subscriptions.set(id, { subject, onMessage });
      running?.connection.send(`SUB ${subject} ${id}\r\n`);
      return () => {
        if (subscriptions.delete(id)) running?.connection.send(`UNSUB ${id}\r\n`);
      };
    },
    close: () => pending?.then(stop, stop) ?? stop(),
  };
}
