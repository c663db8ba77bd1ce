// The simulated broker and network. A published frame reaches every subscriber over an independent link, where it may
// be lost, delayed, reordered, duplicated or corrupted, or be replayed from an earlier generation.

import type { Member } from '@thaw/training/collective/collective.ts';
import type { Link, Transport } from '@thaw/training/collective/links.ts';
import type { TrainerProcess } from './trainer-process.ts';
import type { World } from './world.ts';

/** The number of old frames retained per destination, from any generation, for late replay. */
const framesKept = 16;

interface Subscriber {
  /** The real client delivers nothing after an unsubscribe, even frames that are in flight. */
  isSubscribed: boolean;
  readonly owner: TrainerProcess;
  readonly onMessage: (payload: Uint8Array) => void;
}

export class FrameNetwork {
  readonly #world: World;
  readonly #subscribers = new Map<string, Set<Subscriber>>();
  /** Sent frames, by the subject's last segment: broadcast, or a member index. */
  readonly #kept = new Map<string, Uint8Array[]>();
  /** Broken direct links, by the incarnations of sender and receiver. */
  readonly #outages = new Map<string, Record<'noticedAt' | 'fallbackAt' | 'restoredAt', number>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Returns the transport for a trainer's collective. */
  transportOf(owner: TrainerProcess, members: readonly Member[]): Transport {
    const link: Link = {
      pendingBytes: () => 0,
      publish: (subject, parts) => {
        if (!owner.isCutOff('sending')) this.#publish(owner, subject, Buffer.concat(parts));
        return true;
      },
    };
    return {
      ...link,
      subscribe: (subject, onMessage) => this.#subscribe(subject, { isSubscribed: true, owner, onMessage }),
      linkTo: (member) => {
        const { time, scenario } = this.#world;
        const outage = this.#outages.get(`${owner.incarnation} ${members[member]?.incarnation}`);
        if (scenario.nodes === 0) return null;
        if (!outage || time.now >= outage.restoredAt) return link;
        if (time.now < outage.noticedAt) return { ...link, publish: () => true };
        return time.now < outage.fallbackAt ? 'connecting' : null;
      },
    };
  }

  /** A direct link loses its frames until the sender notices. Frames then wait, and then go through the broker. */
  breakRoute(from: TrainerProcess, to: TrainerProcess, unnoticedMilliseconds: number): void {
    const noticedAt = this.#world.time.now + unnoticedMilliseconds;
    const fallbackAt = noticedAt + this.#world.draw('faults', [0, 3000]);
    const restoredAt = fallbackAt + this.#world.draw('faults', [0, 10_000]);
    this.#outages.set(`${from.incarnation} ${to.incarnation}`, { noticedAt, fallbackAt, restoredAt });
  }

  #subscribe(subject: string, subscriber: Subscriber): () => void {
    const subscribers = this.#subscribers.get(subject) ?? new Set();
    this.#subscribers.set(subject, subscribers.add(subscriber));
    return () => {
      subscriber.isSubscribed = false;
      subscribers.delete(subscriber);
      if (subscribers.size === 0) this.#subscribers.delete(subject);
    };
  }

  #publish(from: TrainerProcess, subject: string, bytes: Uint8Array): void {
    const { scenario } = this.#world;
    const chance = this.#world.chance('network');
    const place = subject.slice(subject.lastIndexOf('.'));
    const kept = [...(this.#kept.get(place) ?? []), bytes].slice(-framesKept);
    this.#kept.set(place, kept);
    for (const subscriber of this.#subscribers.get(subject) ?? []) {
      if (subscriber.owner === from || chance.happens(scenario.lost)) continue;
      this.#deliver(subscriber, chance.happens(scenario.spoiled) ? this.#spoiled(bytes) : bytes);
      if (chance.happens(scenario.repeated)) this.#deliver(subscriber, bytes);
      if (chance.happens(scenario.strayed)) this.#deliver(subscriber, chance.pick(kept));
    }
  }

  #deliver(subscriber: Subscriber, bytes: Uint8Array): void {
    const { owner, onMessage } = subscriber;
    const { time, scenario } = this.#world;
    time.after(this.#world.draw('network', scenario.exchange), () => {
      if (!subscriber.isSubscribed || owner.isCutOff('receiving')) return;
      owner.run(() => {
        // Like the real client's buffer, this one is aligned and is overwritten by the next frame.
        const received = new Uint8Array(bytes);
        onMessage(received);
        received.fill(0xff);
      });
    });
  }

  #spoiled(bytes: Uint8Array): Uint8Array {
    const chance = this.#world.chance('network');
    const copy = new Uint8Array(bytes);
    const at = chance.between(0, copy.length - 1);
    copy[at] = (copy[at] as number) ^ (1 << chance.between(0, 7));
    return chance.happens(0.2) ? copy.subarray(0, at) : copy;
  }
}
