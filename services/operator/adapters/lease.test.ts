import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it, mock } from 'node:test';
import { createLogger } from '@thaw/common/system/logger.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { ApiServer, settled } from '../testing/api-server.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { acquireLease } from './lease.ts';

describe('the operator that holds the leader lease', () => {
  const ending = new AbortController();
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
  afterEach(() => mock.timers.reset());

  /** Seconds until it gives up, where the server answers renewals like this; null: not within two minutes. */
  async function secondsHeld(renewal: (second: number) => Promise<void>): Promise<number | null> {
    let second = 0;
    let version = 1;
    let lease: KubernetesObject | null = null;
    const stored = (object: KubernetesObject): KubernetesObject => {
      version += 1;
      lease = { ...object, metadata: { ...object.metadata, resourceVersion: String(version) } };
      return lease;
    };
    const api = {
      async get() {
        if (lease) return lease;
        throw new ApiRefusal(404, 'NotFound', 'not found');
      },
      create: async (object: KubernetesObject) => stored(object) !== null,
      replace: async (_path: string, object: KubernetesObject) => renewal(second).then(() => stored(object)),
    } as unknown as KubernetesApi;
    const log = createLogger({ name: 'test', level: 'silent' });
    const held = await acquireLease({ api, namespace: 'a', name: 'b', identity: 'c', log, signal: ending.signal });
    let isLost = false;
    void held.lost.then(() => {
      isLost = true;
    });
    for (; second < 120; second++) {
      await settled();
      if (isLost) return second;
      mock.timers.tick(1000);
    }
    return null;
  }

  it('keeps the lease despite occasional failed renewals, and loses it after 20 s of failures', async () => {
    assert.equal(await secondsHeld(() => Promise.resolve()), null);
    const failing = (second: number) => (second % 15 === 0 ? Promise.reject(new Error('busy')) : Promise.resolve());
    assert.equal(await secondsHeld(failing), null);
    const refused = () => Promise.reject(new ApiRefusal(500, 'InternalError', 'etcd is away'));
    assert.equal(await secondsHeld(refused), 20, 'no refusal but a conflict ends it early');
  });

  it('gives up the lease if its renewal requests hang', async () => {
    const hangs = (second: number) => (second < 40 ? Promise.resolve() : new Promise<void>(() => undefined));
    assert.equal(await secondsHeld(hangs), 60, 'the last renewal was after 40 s, and others wait for 30 s');
  });

  it('gives up the lease immediately on a renewal conflict', async () => {
    const taken = () => Promise.reject(new ApiRefusal(409, 'Conflict', 'the object has been modified'));
    assert.equal(await secondsHeld(taken), 5);
  });
});

describe('acquiring the leader lease', () => {
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
  afterEach(() => mock.timers.reset());

  const acquireTime = '2020-01-01T00:00:00.000000Z';
  const metadata = { namespace: 'thaw-system', name: 'thaw-operator' };
  const log = createLogger({ name: 'test', level: 'silent' });

  function aLeaseOf(holderIdentity: string) {
    const api = new ApiServer();
    const spec = { holderIdentity, acquireTime, leaseTransitions: 4 };
    api.put({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec });
    const ending = new AbortController();
    const take = () => acquireLease({ api, ...metadata, identity: 'me', log, signal: ending.signal });
    return { api, ending, take, held: () => api.all<{ spec: typeof spec }>('Lease')[0]?.spec };
  }

  it('increments leaseTransitions only if the lease changes to another operator', async () => {
    for (const [before, transitions] of [
      ['', 5],
      ['me', 4],
    ] as const) {
      const { take, held } = aLeaseOf(before);
      const lease = await take();
      assert.deepEqual([held()?.holderIdentity, held()?.leaseTransitions], ['me', transitions]);
      assert.equal(held()?.acquireTime === acquireTime, before === 'me');
      assert.match(held()?.acquireTime ?? '', /:\d\d\.\d{6}Z$/);
      const { leaseDurationSeconds, renewTime } = Object(held());
      assert.deepEqual([leaseDurationSeconds, renewTime > acquireTime], [30, true]);
      await lease.release();
      assert.deepEqual([held()?.holderIdentity, held()?.leaseTransitions], ['', transitions]);
    }
  });

  it('succeeds for only one of two operators that start together', async () => {
    const api = new ApiServer();
    const ending = new AbortController();
    const takings = ['one', 'other'].map((identity) =>
      acquireLease({ api, ...metadata, identity, log, signal: ending.signal }),
    );
    await settled();
    ending.abort();
    const outcomes = await Promise.allSettled(takings);
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      ['fulfilled', 'rejected'],
    );
  });

  it('does not overwrite a lease that the operator is forbidden to read', async () => {
    const { api, take, ending } = aLeaseOf('another');
    api.refuses = (request) => (request.startsWith('/') ? new ApiRefusal(403, 'Forbidden', 'forbidden') : null);
    const taking = take();
    await settled();
    ending.abort();
    await assert.rejects(taking, { name: 'AbortError' });
    assert.deepEqual(api.writes, []);
  });

  it('succeeds once the current holder has not renewed the lease for 30 s', async (context) => {
    for (const [milliseconds, holder] of [
      [29_999, 'another'],
      [30_000, 'me'],
    ] as const) {
      // The first reading of the clock is when the lease is first seen.
      const times = [7000];
      const now = context.mock.method(performance, 'now', () => times.shift() ?? 7000 + milliseconds);
      const { take, held, ending } = aLeaseOf('another');
      const taking = take().catch(() => undefined);
      await settled();
      now.mock.restore();
      ending.abort();
      await taking;
      assert.equal(held()?.holderIdentity, holder);
    }
  });
});
