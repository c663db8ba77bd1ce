import assert from 'node:assert/strict';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, beforeEach, it } from 'node:test';
import { createLogger } from '@thaw/common/system/logger.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { settled } from '../testing/api-server.ts';
import { ApiRefusal, type KubernetesApi } from './kubernetes-api.ts';
import { mirror } from './mirror.ts';

let controller: AbortController;
beforeEach(() => {
  controller = new AbortController();
});
afterEach(() => controller.abort());

function pod(name: string, resourceVersion: string): KubernetesObject {
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'team', resourceVersion } };
}
const event = (type: string, object: unknown): string => `${JSON.stringify({ type, object })}\n`;

it("the operator's object cache lists all objects again when its watch expires with 410", async () => {
  const lists = [
    { metadata: { resourceVersion: '5', continue: 'more' }, items: [pod('a', '1')] },
    { metadata: { resourceVersion: '5' }, items: [pod('b', '2')] },
    { metadata: { resourceVersion: '20' }, items: [pod('c', '7'), pod('d', '19')] },
  ];
  const watches = [
    [
      event('ADDED', pod('c', '6')),
      event('DELETED', pod('a', '7')),
      event('BOOKMARK', { metadata: { resourceVersion: '9' } }),
    ],
    [event('MODIFIED', pod('c', '7')), event('ERROR', { code: 410, reason: 'Expired', message: 'too old' })],
  ];
  const asked: string[] = [];
  const changed: string[] = [];
  let isWatching = (): void => undefined;
  const watching = new Promise<void>((resolve) => {
    isWatching = resolve;
  });
  const api = {
    async get(path: string) {
      asked.push(`list ${new URL(path, 'http://any').searchParams.get('continue') ?? 'anew'}`);
      return lists.shift();
    },
    async stream(path: string, signal: AbortSignal) {
      asked.push(`watch from ${new URL(path, 'http://any').searchParams.get('resourceVersion')}`);
      const lines = watches.shift();
      if (lines) return lines;
      isWatching();
      return new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(new ApiRefusal(0, '', 'ended')));
      });
    },
  } as unknown as KubernetesApi;
  const { objects, filled } = mirror({
    api,
    path: '/api/v1/pods',
    changed: ({ metadata }) => void changed.push(metadata.name),
    log: createLogger({ name: 'test', level: 'silent' }),
    signal: controller.signal,
  });
  await filled;
  assert.deepEqual([...objects.keys()], ['team/a', 'team/b']);
  await watching;
  assert.deepEqual(asked, ['list anew', 'list more', 'watch from 5', 'watch from 9', 'list anew', 'watch from 20']);
  // b went unseen while the watch was broken, and c is reported once for each version.
  assert.deepEqual(changed, ['a', 'b', 'c', 'a', 'c', 'd', 'b']);
  assert.deepEqual([...objects.keys()], ['team/c', 'team/d']);
});

it("the operator's object cache never replaces an object with an older resource version", async () => {
  const told: ((line: string) => void)[] = [];
  const api = {
    get: async () => ({ metadata: { resourceVersion: '9' }, items: [pod('a', '8'), pod('b', '9')] }),
    async *stream(_path: string, signal: AbortSignal) {
      const aborted = new Promise<never>((_resolve, reject) =>
        signal.addEventListener('abort', () => reject(signal.reason)),
      );
      for (;;) yield await Promise.race([new Promise<string>((resolve) => told.push(resolve)), aborted]);
    },
  } as unknown as KubernetesApi;
  const seen: string[] = [];
  const { objects, filled, put } = mirror({
    api,
    path: '/api/v1/pods',
    changed: ({ metadata }) => void seen.push(metadata.name),
    log: createLogger({ name: 'test', level: 'silent' }),
    signal: controller.signal,
  });
  const versions = () => [...objects.values()].map(({ metadata }) => `${metadata.name} ${metadata.resourceVersion}`);
  const tell = async (type: string, object: KubernetesObject): Promise<void> => {
    const count = seen.length;
    while (told.length === 0) await new Promise((resolve) => setImmediate(resolve));
    told.shift()?.(event(type, object));
    for (let i = 0; i < 20 && seen.length === count; i++) await new Promise((resolve) => setImmediate(resolve));
  };
  await filled;
  put(pod('a', '12'));
  assert.deepEqual(versions(), ['a 12', 'b 9']);
  await tell('MODIFIED', pod('a', '10'));
  assert.deepEqual(versions(), ['a 12', 'b 9'], 'the watch is behind');
  await tell('MODIFIED', pod('a', '13'));
  put(pod('a', '12'));
  assert.deepEqual(versions(), ['a 13', 'b 9'], 'the answer is behind');
  await tell('DELETED', pod('b', '14'));
  put(pod('b', '11'));
  assert.deepEqual(versions(), ['a 13'], 'what is gone stays gone');
});

const quietly = (api: object, labelSelector?: string) =>
  mirror({
    api: api as KubernetesApi,
    path: '/api/v1/pods',
    ...(labelSelector && { labelSelector }),
    changed: () => undefined,
    log: createLogger({ name: 'test', level: 'silent' }),
    signal: controller.signal,
  });

it("the operator's Kubernetes object cache applies its label selector to list and watch requests", async () => {
  const asked: string[] = [];
  const api = {
    async get(path: string) {
      asked.push(path);
      return { metadata: { resourceVersion: '5' }, items: [] };
    },
    async stream(path: string) {
      asked.push(path);
      controller.abort();
      return [];
    },
  };
  quietly(api, 'app=thaw');
  await once(controller.signal, 'abort');
  assert.deepEqual(asked, [
    '/api/v1/pods?limit=500&labelSelector=app%3Dthaw',
    '/api/v1/pods?watch=true&allowWatchBookmarks=true&resourceVersion=5&timeoutSeconds=120&labelSelector=app%3Dthaw',
  ]);
});

it("a periodic refresh of the operator's object cache does not overwrite newer objects", async (context) => {
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  const lists = [
    { metadata: { resourceVersion: '5' }, items: [pod('a', '1'), pod('b', '2')] },
    { metadata: { resourceVersion: '10' }, items: [pod('a', '8')] },
    { metadata: { resourceVersion: '3' }, items: [pod('a', '2')] },
  ];
  const watchMilliseconds = [599_999, 1, 600_000];
  const held: string[] = [];
  const { objects, put } = quietly({
    get: async () => lists.shift(),
    async stream() {
      held.push([...objects.values()].map(({ metadata }) => `${metadata.name} ${metadata.resourceVersion}`).join(', '));
      if (held.length === 2) for (const answer of [pod('a', '12'), pod('c', '13')]) put(answer);
      if (watchMilliseconds.length === 0) controller.abort();
      now += watchMilliseconds.shift() ?? 0;
      return [];
    },
  });
  await once(controller.signal, 'abort');
  assert.deepEqual(held, ['a 1, b 2', 'a 1, b 2', 'a 12, c 13', 'a 2']);
});

it("the operator's object cache retries failed API requests with exponential backoff", async (context) => {
  context.mock.method(Math, 'random', () => 1);
  context.mock.timers.enable({ apis: ['setTimeout'] });
  // A function that was imported by its name is replaced, and put back, only by this call.
  syncBuiltinESMExports();
  context.after(() => {
    context.mock.timers.reset();
    syncBuiltinESMExports();
  });
  const tries: number[] = [];
  let second = 0;
  quietly({
    async get() {
      if (tries.push(second) < 6) throw new Error('refused');
      return { metadata: { resourceVersion: '5' }, items: [] };
    },
    stream: () => Promise.reject(new Error('broken')),
  });
  while (second < 63) {
    await settled();
    second += 1;
    context.mock.timers.tick(1000);
  }
  assert.deepEqual(tries, [0, 2, 6, 14, 30, 60, 62]);
});
