// The transport of an exchange: the job's broker, and optionally a direct link to each member (../nats/mesh.ts).

import type { NatsClient } from '../nats/nats-client.ts';

/** A connection that delivers messages in order, or loses them. */
export type Link = Pick<NatsClient, 'pendingBytes' | 'publish'>;

/** Publishes to the job's broker, and receives from the broker and from all direct links. */
export interface Transport extends Link, Pick<NatsClient, 'subscribe'> {
  /** Returns the direct link to a member. Frames wait while it is `connecting`, and use the broker while it is null. */
  linkTo?(member: number): Link | 'connecting' | null;
}
