import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BlobPeer__Output } from '@thaw/proto/gen/thaw/v1/BlobPeer.ts';
import type { CommsOptions } from '@thaw/training/link/messages.ts';
import { blobObserver, collectiveOptions, exchangeOptions } from './component-options.ts';

const identity = { incarnation: 'ab', name: 'trainer-0' };
const certificates = { ca: 'ca', cert: 'cert', key: 'key' };
const places = { coordinator: 'coordinator:1', listen: 'trainer:2', cacheDirectory: '/cache' };
const options = { ...identity, ...places, certificates, token: 'token', launched: true } as CommsOptions;

test("blob transfers between trainers use the trainer's cache folder and the job's credentials", () => {
  const { cache, ...found } = exchangeOptions(options, 'uid');
  assert.deepEqual(found, { ...identity, listen: 'trainer:2', access: { job: 'uid', certificates, token: 'token' } });
  assert.equal(cache.fileOf('sha256:00'), '/cache/blobs/sha256-00');
});

test("a broker that listens on 0.0.0.0 is reached at the coordinator's host", () => {
  const run = { uid: 'uid', runToken: 'cd' };
  assert.deepEqual(collectiveOptions(options, { ...run, natsUrl: 'nats://0.0.0.0:3' }), {
    ...identity,
    ...run,
    certificates,
    natsUrl: 'nats://coordinator:3',
    reconnectMilliseconds: 600_000,
    mesh: { brokerWildcard: '0.0.0.0' },
  });
});

test('received blob bytes are counted by source, and transfer problems are logged', () => {
  const events: unknown[][] = [];
  const noting =
    (name: string) =>
    (...given: unknown[]) =>
      void events.push([name, ...given]);
  const metrics = { received: noting('received'), served: noting('served'), peerDropped: noting('dropped') };
  const observer = blobObserver(metrics, { warn: (facts: unknown) => noting('warn')(facts) });
  observer.received(1, null);
  observer.received(2, 'trainer-1');
  observer.served(3);
  observer.dropped({ name: 'trainer-1', address: 'b:4' } as BlobPeer__Output, 'damaged', 'another digest');
  observer.unreachable('refused');
  assert.deepEqual(events, [
    ['received', 1, 'coordinator'],
    ['received', 2, 'trainer'],
    ['served', 3],
    ['warn', { peer: 'trainer-1', address: 'b:4', reason: 'damaged', message: 'another digest' }],
    ['dropped', 'trainer-1', 'damaged'],
    ['warn', { reason: 'refused' }],
  ]);
});
