// Lets trainers ask each other for their nats-server's address and password. The messages go through the job's broker,
// where only the job's trainers can read them.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { directorySubject } from '@thaw/common/wire/frames/subjects.ts';
import type { NatsClient } from './nats-client.ts';

export interface Endpoint {
  /** A wildcard address stands for the host of the job's broker. */
  readonly host: string;
  readonly port: number;
  readonly password: string;
}

/** A trainer's endpoint, or the reason why it has none. */
export type Listing = Endpoint | { readonly problem: string };

export interface PeerDirectory {
  /** Resolves with null if the trainer does not reply in time. */
  lookUp(incarnation: string): Promise<Listing | null>;
  close(): void;
}

export interface DirectoryOptions {
  readonly uid: string;
  readonly incarnation: string;
  readonly replyMilliseconds: number;
  endpoint(): Promise<Endpoint>;
}

/** A request has no listing. */
interface Message {
  readonly from: string;
  readonly listing?: Listing;
}

/** A request is repeated, because a trainer that has just started may not have subscribed yet. */
const repeatMilliseconds = 250;

export function peerDirectory(
  broker: Pick<NatsClient, 'publish' | 'subscribe'>,
  options: DirectoryOptions,
): PeerDirectory {
  const { uid, incarnation, replyMilliseconds } = options;
  const waiting = new Map<string, (listing: Listing | null) => void>();
  const send = (to: string, listing?: Listing): void => {
    broker.publish(directorySubject(uid, to), [Buffer.from(JSON.stringify({ from: incarnation, listing }))]);
  };
  const unsubscribe = broker.subscribe(directorySubject(uid, incarnation), async (payload) => {
    const message = parse(payload);
    if (!message) return;
    if (message.listing) return waiting.get(message.from)?.(message.listing);
    send(message.from, await options.endpoint().catch((thrown: unknown) => ({ problem: toThawError(thrown).message })));
  });
  return {
    lookUp: (peer) =>
      new Promise((resolve) => {
        waiting.get(peer)?.(null);
        const finish = (listing: Listing | null): void => {
          clearInterval(repeat);
          clearTimeout(deadline);
          waiting.delete(peer);
          resolve(listing);
        };
        const repeat = setInterval(() => send(peer), repeatMilliseconds);
        const deadline = setTimeout(() => finish(null), replyMilliseconds);
        waiting.set(peer, finish);
        send(peer);
      }),
    close() {
      unsubscribe();
      for (const finish of waiting.values()) finish(null);
    },
  };
}

/** Returns null for anything else than a message. The sender is checked, because it becomes part of a subject. */
function parse(payload: Uint8Array): Message | null {
  try {
    const message = JSON.parse(Buffer.from(payload).toString()) as Message;
    return /^[0-9a-f]{16}$/i.test(message.from) && typeof (message.listing ?? {}) === 'object' ? message : null;
  } catch {
    return null;
  }
}
