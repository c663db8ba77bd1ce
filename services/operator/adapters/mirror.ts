// An informer-style cache of all objects of one kind, updated by a watch. If the watch fails, stalls or its
// resourceVersion expires, the objects are listed again, so the cache is eventually consistent.

import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { ApiRefusal, type KubernetesApi, type ListOf } from './kubernetes-api.ts';

export interface MirrorOptions<T> {
  readonly api: KubernetesApi;
  /** Path of the collection on the API server. */
  readonly path: string;
  readonly labelSelector?: string;
  /** Called with each object that has changed or is gone. */
  readonly changed: (object: T) => void;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

export interface Mirror<T> {
  readonly objects: ReadonlyMap<string, T>;
  /** Stores an object that the server has just returned, unless the watch has already reported a later one. */
  put(object: T): void;
  /** Resolves when the list has been read for the first time. */
  readonly filled: Promise<void>;
}

/** Seconds after which the server ends a watch, and another one starts. */
const watchSeconds = 120;
/** Idle timeout of a watch. Even without changes, a live server ends the watch before this time. */
const idleTimeoutMilliseconds = 150_000;
const resyncMilliseconds = 600_000;
const retryMilliseconds = 1000;
const retryMillisecondsMax = 30_000;
const listPageSize = 500;

interface WatchEvent<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: T;
}

/** The cached objects, keyed by `namespace/name`. */
interface Copy<T> {
  readonly objects: Map<string, T>;
  /** Version up to which all changes are known. */
  syncedVersion: string;
}

export function mirror<T extends KubernetesObject>(options: MirrorOptions<T>): Mirror<T> {
  const copy: Copy<T> = { objects: new Map(), syncedVersion: '' };
  const { objects } = copy;
  let resolveFilled = (): void => undefined;
  const filled = new Promise<void>((resolve) => {
    resolveFilled = resolve;
  });
  void listAndWatch(options, copy, resolveFilled);
  return {
    objects,
    filled,
    put(object) {
      // Responses use another connection than the watch, which may already have reported a later change or the
      // deletion.
      if (isLater(object.metadata.resourceVersion, copy.syncedVersion)) objects.set(keyOf(object), object);
    },
  };
}

/** Whether one resourceVersion is later than another. Versions are increasing integers. */
function isLater(one = '', other = ''): boolean {
  return one.length === other.length ? one > other : one.length > other.length;
}

export function keyOf({ metadata }: Pick<KubernetesObject, 'metadata'>): string {
  return `${metadata.namespace}/${metadata.name}`;
}

async function listAndWatch<T extends KubernetesObject>(
  options: MirrorOptions<T>,
  copy: Copy<T>,
  filled: () => void,
): Promise<void> {
  const { log, path, signal } = options;
  let failures = 0;
  while (!signal.aborted) {
    try {
      await readList(options, copy);
      filled();
      failures = 0;
      const until = performance.now() + resyncMilliseconds;
      while (performance.now() < until && !signal.aborted) await follow(options, copy);
    } catch (thrown) {
      if (signal.aborted) return;
      failures += 1;
      // Status 410 (Gone) means that the resourceVersion has expired.
      if (!(thrown instanceof ApiRefusal && thrown.status === 410)) {
        log.warn({ path, err: thrown }, 'a watch failed; listing its objects again');
      }
      const milliseconds = Math.min(retryMillisecondsMax, retryMilliseconds * 2 ** failures);
      await delay(milliseconds * (0.5 + Math.random() / 2), undefined, { signal }).catch(() => undefined);
    }
  }
}

async function readList<T extends KubernetesObject>(
  { api, path, labelSelector, changed }: MirrorOptions<T>,
  copy: Copy<T>,
): Promise<void> {
  const { objects, syncedVersion } = copy;
  const listedKeys = new Set<string>();
  /** Whether a cached object is newer than the list. Always false if the server's resourceVersion has gone back. */
  const isNewerThanList = (object: T | undefined): boolean =>
    !isLater(syncedVersion, version) && isLater(object?.metadata.resourceVersion, version);
  let version = '';
  let continueToken = '';
  do {
    const query = new URLSearchParams({
      limit: String(listPageSize),
      ...(continueToken !== '' && { continue: continueToken }),
    });
    if (labelSelector) query.set('labelSelector', labelSelector);
    const list = await api.get<ListOf<T> & { metadata: { continue?: string } }>(`${path}?${query}`);
    version = list.metadata.resourceVersion;
    for (const item of list.items) {
      const key = keyOf(item);
      listedKeys.add(key);
      const cached = objects.get(key);
      if (cached?.metadata.resourceVersion === item.metadata.resourceVersion || isNewerThanList(cached)) continue;
      objects.set(key, item);
      changed(item);
    }
    continueToken = list.metadata.continue ?? '';
  } while (continueToken !== '');
  for (const [key, object] of [...objects]) {
    if (listedKeys.has(key) || isNewerThanList(object)) continue;
    objects.delete(key);
    changed(object);
  }
  copy.syncedVersion = version;
}

/** Follows one watch; resolves when the server ends it. */
async function follow<T extends KubernetesObject>(
  { api, path, labelSelector, changed, signal }: MirrorOptions<T>,
  copy: Copy<T>,
): Promise<void> {
  const { objects } = copy;
  const query = new URLSearchParams({
    watch: 'true',
    allowWatchBookmarks: 'true',
    resourceVersion: copy.syncedVersion,
    timeoutSeconds: String(watchSeconds),
  });
  if (labelSelector) query.set('labelSelector', labelSelector);
  const silence = new AbortController();
  const timer = setTimeout(() => silence.abort(new Error('the watch timed out')), idleTimeoutMilliseconds).unref();
  try {
    const body = await api.stream(`${path}?${query}`, AbortSignal.any([signal, silence.signal]));
    for await (const line of createInterface({ input: Readable.from(body) })) {
      timer.refresh();
      const { type, object } = JSON.parse(line) as WatchEvent<T>;
      if (type === 'ERROR') throw errorIn(object);
      copy.syncedVersion = object.metadata.resourceVersion ?? copy.syncedVersion;
      if (type === 'BOOKMARK' || isLater(objects.get(keyOf(object))?.metadata.resourceVersion, copy.syncedVersion))
        continue;
      if (type === 'DELETED') objects.delete(keyOf(object));
      else objects.set(keyOf(object), object);
      changed(object);
    }
  } finally {
    clearTimeout(timer);
  }
}

function errorIn(object: unknown): ApiRefusal {
  const { code = 0, reason = '', message = '' } = object as { code?: number; reason?: string; message?: string };
  return new ApiRefusal(code, reason, message);
}
