// The job's key in JetStream KV. Every write is a compare-and-set against this coordinator's last revision, so a
// superseded coordinator detects the conflict. After a failed or timed-out write, the key is read back. Ownership is
// decided by `coordinatorId`, which is random, because coordinators that take over simultaneously claim the same term.

import { setTimeout as delay } from 'node:timers/promises';
import { jetstream, StorageType } from '@nats-io/jetstream';
import { type KV, type KvEntry, Kvm } from '@nats-io/kv';
import type { NatsConnection } from '@nats-io/transport-node';
import { messageOf, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobState } from '../core/state/state.ts';
import { decodeState, encodeState } from '../core/state/stored-form.ts';
import type { StateStore } from '../runtime/ports.ts';
import { brokerTimeoutMilliseconds } from './broker.ts';

/** Time without writes after which another coordinator may take over. A live coordinator writes every second. */
const incumbentMilliseconds = 3000;

const key = 'job';
const requestMilliseconds = 1000;
const retryMilliseconds = 100;
const pollMilliseconds = 250;

export interface JobKey extends StateStore {
  /**
   * Claims the job for the process that `initial.reign` identifies. A new job starts at the first term; otherwise the
   * next term starts once the incumbent has stopped writing. If another coordinator wins the race, this one waits
   * again.
   */
  take(initial: JobState): Promise<JobState>;
}

export interface JobKeyOptions {
  readonly uid: string;
  /** Monotonic time in milliseconds. */
  readonly monotonic: () => number;
  /** Whether the broker is private to this run. If so, the previous writer has exited and no wait is needed. */
  readonly isAlone?: boolean;
  /** How long to wait for an unresponsive broker. */
  readonly patienceMilliseconds?: number;
  /** Whether waiting is useless because the broker's disk is full. */
  readonly isFull?: () => Promise<boolean>;
}

export async function openJobKey(broker: NatsConnection, options: JobKeyOptions): Promise<JobKey> {
  const { uid, monotonic, isAlone = false, patienceMilliseconds = brokerTimeoutMilliseconds } = options;
  const { isFull = async () => false } = options;
  const kvm = new Kvm(jetstream(broker, { timeout: requestMilliseconds }));
  const kv = await kvm
    .create(`thaw-${uid}`, { history: 1, storage: StorageType.File, description: 'State of one Thaw job' })
    .catch((cause: unknown) => {
      throw new ThawError('BrokerLost', `nats-server refused the job's bucket: ${messageOf(cause)}`, { cause });
    });
  let revision = 0;

  const write = async (state: JobState): Promise<void> => {
    const bytes = encodeState(state);
    const started = monotonic();
    for (;;) {
      try {
        revision = revision === 0 ? await kv.create(key, bytes) : await kv.update(key, bytes, revision);
        return;
      } catch (cause) {
        const found = await findOwnRevision(kv, state, revision);
        if (found !== null) {
          revision = found;
          return;
        }
        if (monotonic() - started >= patienceMilliseconds || (await isFull())) {
          throw new ThawError('BrokerLost', `the job's state could not be stored: ${messageOf(cause)}`, { cause });
        }
        await delay(retryMilliseconds);
      }
    }
  };

  return {
    save: write,
    async take(initial) {
      for (;;) {
        const incumbent = await waitUntilUnchanged(kv, monotonic, isAlone ? 0 : incumbentMilliseconds);
        const { coordinatorId } = initial;
        const state = incumbent
          ? { ...incumbent.state, coordinatorId, term: incumbent.state.term + 1, write: 1 }
          : initial;
        revision = incumbent?.revision ?? 0;
        try {
          await write(state);
          return state;
        } catch (thrown) {
          if (toThawError(thrown).code !== 'TermSuperseded') throw thrown;
        }
      }
    },
  };
}

/**
 * Returns the revision at which this exact state is stored, or null if the key is unreadable or unchanged since
 * revision `before`. Throws TermSuperseded if another coordinator has written.
 */
async function findOwnRevision(kv: KV, state: JobState, before: number): Promise<number | null> {
  const entry = await kv.get(key).catch(() => null);
  if (!isStored(entry) || entry.revision === before) return null;
  const found = decodeState(entry.value);
  if (found.coordinatorId === state.coordinatorId) return found.write === state.write ? entry.revision : null;
  const holder = `term ${found.term} of coordinator ${found.coordinatorId}`;
  throw new ThawError(
    'TermSuperseded',
    `${holder} holds the job; this is term ${state.term} of ${state.coordinatorId}`,
  );
}

/** The stored state, once it has not changed for `milliseconds`; null when there is none. */
async function waitUntilUnchanged(kv: KV, monotonic: () => number, milliseconds: number) {
  let lastRevision = 0;
  let since = monotonic();
  for (;;) {
    const entry = await kv.get(key).catch((cause: unknown) => {
      throw new ThawError('BrokerLost', `the job's state could not be read: ${messageOf(cause)}`, { cause });
    });
    if (!isStored(entry)) return null;
    if (entry.revision !== lastRevision) {
      lastRevision = entry.revision;
      since = monotonic();
    }
    if (monotonic() - since >= milliseconds) {
      return { state: decodeState(entry.value), revision: entry.revision };
    }
    await delay(pollMilliseconds);
  }
}

function isStored(entry: KvEntry | null): entry is KvEntry {
  return entry?.operation === 'PUT';
}
