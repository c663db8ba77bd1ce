// Leader election with a Kubernetes Lease, acquired and renewed by compare-and-set on its resourceVersion. An operator
// that fails to renew it exits before another one can take over.

import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { ApiRefusal, type KubernetesApi, unlessMissing } from './kubernetes-api.ts';
import { pathOf } from './resource-paths.ts';

interface Lease extends KubernetesObject {
  readonly spec?: {
    readonly holderIdentity?: string;
    readonly leaseDurationSeconds?: number;
    readonly acquireTime?: string;
    readonly renewTime?: string;
    readonly leaseTransitions?: number;
  };
}

export interface LeaseOptions {
  readonly api: KubernetesApi;
  readonly namespace: string;
  readonly name: string;
  /** Name of this process, which is that of its pod. */
  readonly identity: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

export interface StoredLease {
  /** Resolves when the lease could not be renewed in time, even while a request for that hangs. */
  readonly lost: Promise<void>;
  /** Releases the lease, so that the next operator can start immediately. */
  release(): Promise<void>;
}

const durationSeconds = 30;
/** Renewal deadline, which leaves the holder 10 s to exit before the lease expires. */
const renewDeadlineMilliseconds = 20_000;
const renewMilliseconds = 5000;
const retryMilliseconds = 2000;

/** Resolves once this process holds the lease. */
export async function acquireLease(options: LeaseOptions): Promise<StoredLease> {
  const { identity, log, signal } = options;
  // Expiry is measured on the local clock from the last observed change, to tolerate clock skew.
  let lastChange = { version: '', at: 0 };
  for (;;) {
    signal.throwIfAborted();
    try {
      const lease = await read(options);
      const version = lease?.metadata.resourceVersion ?? '';
      if (lastChange.version !== version) lastChange = { version, at: performance.now() };
      const holder = lease?.spec?.holderIdentity ?? '';
      const isFree =
        holder === '' || holder === identity || performance.now() - lastChange.at >= durationSeconds * 1000;
      if (isFree) return keepRenewing(options, await write(options, lease));
      log.debug({ holder }, 'another operator holds the lease');
    } catch (thrown) {
      if (!(thrown instanceof ApiRefusal && thrown.status === 409))
        log.warn({ err: thrown }, 'could not acquire the lease');
    }
    await delay(retryMilliseconds, undefined, { signal });
  }
}

function keepRenewing(options: LeaseOptions, acquired: Lease): StoredLease {
  const { signal, log } = options;
  let current = acquired;
  let lose = (): void => undefined;
  const lost = new Promise<void>((resolve) => {
    lose = resolve;
  });
  let deadline = setTimeout(lose, renewDeadlineMilliseconds);
  const renew = async (): Promise<void> => {
    // The deadline counts from before the request, because it is unknown when the server accepted it.
    const next = setTimeout(lose, renewDeadlineMilliseconds);
    try {
      current = await write(options, current);
      clearTimeout(deadline);
      deadline = next;
    } catch (thrown) {
      clearTimeout(next);
      if (thrown instanceof ApiRefusal && thrown.status === 409) return lose();
      log.warn({ err: thrown }, 'could not renew the lease');
    }
    renewLater();
  };
  const renewLater = (): void => {
    if (!signal.aborted) setTimeout(() => void renew(), renewMilliseconds);
  };
  renewLater();
  return {
    lost,
    async release() {
      await write(options, current, '').catch(() => undefined);
    },
  };
}

async function read({ api, namespace, name }: LeaseOptions): Promise<Lease | null> {
  return unlessMissing(api.get<Lease>(pathOf('Lease', namespace, name)));
}

async function write(options: LeaseOptions, before: Lease | null, holder = options.identity): Promise<Lease> {
  const { api, namespace, name } = options;
  const now = `${new Date(systemClock.wall()).toISOString().slice(0, -1)}000Z`; // MicroTime
  const isNew = before?.spec?.holderIdentity !== holder;
  const lease: Lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { namespace, name, ...(before && { resourceVersion: before.metadata.resourceVersion ?? '' }) },
    spec: {
      holderIdentity: holder,
      leaseDurationSeconds: durationSeconds,
      acquireTime: isNew ? now : (before?.spec?.acquireTime ?? now),
      renewTime: now,
      leaseTransitions: (before?.spec?.leaseTransitions ?? 0) + (isNew && holder !== '' ? 1 : 0),
    },
  };
  if (before) return api.replace<Lease>(pathOf('Lease', namespace, name), lease);
  if (!(await api.create(lease))) throw new ApiRefusal(409, 'AlreadyExists', 'another operator has created the lease');
  return (await read(options)) ?? lease;
}
