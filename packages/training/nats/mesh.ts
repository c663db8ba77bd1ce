// Direct links between trainers (docs/adr/0024-nats-mesh.md). Each trainer has its own nats-server, and a sender connects
// to the receiver's, so gradients cross the network once and bypass the job's broker. No failure here is fatal: a link
// that cannot be opened is retried in the background, and its frames go through the broker meanwhile.

import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { addressOf, isLoopback, isWildcardHost } from '@thaw/common/environment/address.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { userName } from '@thaw/common/network/broker-config.ts';
import { parseServerAddress } from '@thaw/common/wire/client/server-address.ts';
import { directorySubject } from '@thaw/common/wire/frames/subjects.ts';
import type { Member } from '../collective/collective.ts';
import type { Link, Transport } from '../collective/links.ts';
import { type Connection, type ConnectionEvents, connectOnce } from './connection.ts';
import type { LocalServerOptions } from './local-server.ts';
import { meshInbox } from './mesh-inbox.ts';
import type { NatsClient } from './nats-client.ts';
import { type Endpoint, type PeerDirectory, peerDirectory } from './peer-directory.ts';

export interface MeshSettings extends Pick<LocalServerOptions, 'env' | 'isPlaintextAllowed'> {
  /** The port of this trainer's nats-server; 0 takes a free one. */
  readonly port: number;
  /** Folder with the files of `certificates`. */
  readonly certificateFolder: string | null;
  /** Whether trainers on one node use the mesh too, because they cannot share memory, like pods. */
  readonly isWithinNode: boolean;
  /** The wildcard address that the broker listens on, if any. A trainer on the broker's machine listens there too. */
  readonly brokerWildcard?: string | undefined;
}

export interface MeshObserver {
  /** Called once, for the first running trainer that cannot be reached directly. */
  onFallback?(peer: string, reason: string): void;
  /** Counts the bytes that are sent to other nodes or to the broker. */
  onSent?(route: 'direct' | 'broker', bytes: number): void;
}

export interface MeshOptions extends MeshSettings, MeshObserver {
  readonly natsUrl: string;
  readonly uid: string;
  readonly incarnation: string;
  readonly name: string;
  readonly certificates: Certificates | null;
  /** Called when waiting frames can be sent: a link has drained, connected or fallen back to the broker. */
  onDrain(): void;
}

export interface Mesh {
  /**
   * Returns the transport for one collective among these members. Links are kept for as long as any collective's latest
   * members need them, so a new generation reuses those of the last.
   */
  transportFor(collective: object, members: readonly Member[]): Transport;
  close(): Promise<void>;
}

interface Route {
  readonly peer: Member;
  readonly ended: AbortController;
  link: Link | 'connecting' | null;
}

type Dial = (endpoint: Endpoint, events: Pick<ConnectionEvents, 'onMessage' | 'onLost'>) => Promise<Connection>;

interface Routing {
  readonly directory: PeerDirectory;
  readonly dial: Dial;
  changed(): void;
  sent(peer: Member, parts: readonly Uint8Array[]): void;
  unreachable(peer: Member, reason: string): void;
}

/** How long frames wait for a link before they go through the broker. */
const waitMilliseconds = 4000;
/** Timeout for a peer's reply, and then for the connection. The network may be full of gradients. */
const attemptMilliseconds = 15_000;
/** A new link must carry a message of several packets, because a path with a wrong MTU passes only small ones. */
const probe = new Uint8Array(20_000);
/** How long closing waits for queued frames to reach their servers. */
const closeMilliseconds = 2000;
const trainersPerMachineMax = 16;
const stableMilliseconds = 10_000;
const retryMilliseconds = { first: 500, max: 60_000 };

export function openMesh(broker: NatsClient, options: MeshOptions): Mesh {
  const { uid, incarnation, brokerWildcard, onDrain } = options;
  const dial = dialer(options);
  // The address through which this trainer reaches the broker is the one most likely to be reachable by its peers.
  const host = isLoopback(broker.localHost) && brokerWildcard ? brokerWildcard : broker.localHost;
  // A pod has its ports to itself, and its NetworkPolicy admits only one.
  const sparePorts = options.isWithinNode ? 0 : trainersPerMachineMax - 1;
  const inbox = meshInbox({ ...options, host, sparePorts, certificates: options.certificateFolder });
  const directory = peerDirectory(broker, {
    uid,
    incarnation,
    replyMilliseconds: attemptMilliseconds,
    endpoint: inbox.endpoint,
  });
  let hasWarned = false;
  const unreachable = ({ name }: Member, reason: string): void => {
    if (!hasWarned) options.onFallback?.(name, reason);
    hasWarned = true;
  };
  let ownNode: string | undefined;
  const sent = ({ node }: Member, parts: readonly Uint8Array[]): void => {
    if (node !== ownNode) options.onSent?.('direct', bytesOf(parts));
  };
  const routes = new Map<string, Route>();
  const maintained = new Set<Promise<void>>();
  const peersOf = new Map<object, readonly Member[]>();
  const updateRoutes = (): void => {
    const wanted = new Map([...peersOf.values()].flat().map((peer) => [peer.incarnation, peer]));
    for (const [id, { ended }] of routes) if (!wanted.has(id) && routes.delete(id)) ended.abort();
    for (const [id, peer] of wanted) {
      if (routes.has(id)) continue;
      const route: Route = { peer, ended: new AbortController(), link: 'connecting' };
      routes.set(id, route);
      const done = maintain(route, { directory, dial, changed: onDrain, sent, unreachable }).finally(() =>
        maintained.delete(done),
      );
      maintained.add(done);
    }
  };
  return {
    transportFor(collective, members) {
      ownNode ??= members.find((member) => member.incarnation === incarnation)?.node;
      // A trainer without a node is from a release without the mesh.
      const known = members.filter(({ node }) => node);
      const isNeeded = options.isWithinNode || new Set(known.map(({ node }) => node)).size > 1;
      peersOf.set(collective, isNeeded ? known.filter((member) => member.incarnation !== incarnation) : []);
      updateRoutes();
      return {
        pendingBytes: broker.pendingBytes,
        publish(subject, parts) {
          options.onSent?.('broker', bytesOf(parts));
          return broker.publish(subject, parts);
        },
        subscribe(subject, onMessage) {
          const subscriptions = [broker.subscribe(subject, onMessage), inbox.subscribe(subject, onMessage)];
          return () => {
            for (const unsubscribe of subscriptions) unsubscribe();
          };
        },
        ...(isNeeded && { linkTo: (member: number) => routes.get(members[member]?.incarnation ?? '')?.link ?? null }),
      };
    },
    async close() {
      peersOf.clear();
      updateRoutes();
      directory.close();
      await Promise.all([
        inbox.close(),
        Promise.race([Promise.all(maintained), delay(closeMilliseconds, undefined, { ref: false })]),
      ]);
    },
  };
}

const bytesOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { length }) => sum + length, 0);

function dialer({ natsUrl, uid, name, certificates, onDrain }: MeshOptions): Dial {
  return async ({ host, port, password }, events) => {
    const address = {
      host: isWildcardHost(host) ? parseServerAddress(natsUrl).host : host,
      port,
      isSecured: certificates !== null,
      credentials: { user: userName(uid, 'trainer'), pass: password },
    };
    const connection = await connectOnce(address, {
      ...events,
      name,
      certificates,
      serverRole: 'trainer',
      connectMilliseconds: attemptMilliseconds,
      onDrain,
    });
    connection.publish(directorySubject(uid, 'probe'), [probe]);
    await connection.flush();
    return connection;
  };
}

/** Keeps a route's link open until the route ends. */
async function maintain(route: Route, routing: Routing): Promise<void> {
  const { signal } = route.ended;
  const fallBack = (): void => {
    route.link = null;
    routing.changed();
  };
  for (let failures = 0; !signal.aborted; ) {
    const waited = setTimeout(() => route.link === 'connecting' && fallBack(), waitMilliseconds).unref();
    const listing = await routing.directory.lookUp(route.peer.incarnation);
    if (signal.aborted) return;
    const problem = !listing || 'problem' in listing ? listing?.problem : await useLink(route, listing, routing);
    clearTimeout(waited);
    if (signal.aborted) return;
    if (problem === null) {
      failures = 0;
      continue;
    }
    // A trainer that does not reply has probably exited. One failed attempt may be a server that is being replaced.
    if (problem !== undefined && failures > 0) routing.unreachable(route.peer, problem);
    fallBack();
    const pause = Math.min(retryMilliseconds.max, retryMilliseconds.first * 2 ** failures++);
    await delay(pause, undefined, { signal }).catch(() => undefined);
  }
}

/** Connects, and resolves when the link is gone: with null if it is worth reconnecting at once, or else the problem. */
async function useLink(route: Route, endpoint: Endpoint, { dial, changed, sent }: Routing): Promise<string | null> {
  const lost = new AbortController();
  const problemOf = (thrown: unknown): string =>
    `${addressOf(endpoint.host, endpoint.port)}: ${toThawError(thrown).message}`;
  let connection: Connection;
  try {
    connection = await dial(endpoint, { onMessage: () => undefined, onLost: (error) => lost.abort(error) });
  } catch (thrown) {
    return problemOf(thrown);
  }
  route.link = {
    pendingBytes: connection.pendingBytes,
    publish(subject, parts) {
      connection.publish(subject, parts);
      sent(route.peer, parts);
      return true;
    },
  };
  changed();
  const connectedAt = performance.now();
  const { signal } = route.ended;
  if (!signal.aborted) await once(signal, 'abort', { signal: lost.signal }).catch(() => undefined);
  route.link = 'connecting';
  // Closing sends what is still queued: a peer may need it to finish the last step.
  await connection.close();
  // A link that keeps failing soon after it connects must leave time for the broker.
  return performance.now() - connectedAt > stableMilliseconds ? null : problemOf(lost.signal.reason);
}
