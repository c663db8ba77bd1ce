// An in-memory API server for controller tests. It stores versioned objects, serves lists and watches, rejects
// conflicting writes and records all requests.

import { EventEmitter, once } from 'node:events';
import { PassThrough } from 'node:stream';
import { labels } from '@thaw/cluster/names.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { overlaid } from '../objects/overlay.ts';

/** Runs all pending callbacks that do not wait for a socket, thread or timer. */
export async function settled(): Promise<void> {
  for (let i = 0; i < 10; i++) await new Promise((resolve) => setImmediate(resolve));
}

export class ApiServer implements KubernetesApi {
  /** The writes so far without those of events, as in `patch Deployment broker` or `replace FineTuneJob/status`. */
  readonly writes: string[] = [];
  /** The objects of dry runs. */
  readonly tried: KubernetesObject[] = [];
  /** The paths that were read. */
  readonly reads: string[] = [];
  /** Returns the error for a write, or for the path of a read; null accepts it. */
  refuses: (request: string) => Error | null = () => null;
  readonly #objects = new Map<string, KubernetesObject>();
  readonly #changes: { readonly type: string; readonly object: KubernetesObject }[] = [];
  readonly #events = new EventEmitter().setMaxListeners(0);

  /** Stores an object as another client would. An object without a namespace is cluster-scoped. */
  put<T extends KubernetesObject>(object: T): T {
    const stored = this.#versioned(object);
    this.#objects.set(objectPath(stored), stored);
    this.#notify('MODIFIED', stored);
    return stored;
  }

  /** Merges changes into an object as another client would. */
  change(object: KubernetesObject, changes: object): void {
    this.put(overlaid(this.#at(objectPath(object)), changes) as KubernetesObject);
  }

  delete(object: KubernetesObject): void {
    this.#objects.delete(objectPath(object));
    this.#notify('DELETED', this.#versioned(object));
  }

  all<T = KubernetesObject>(kind: string): T[] {
    return [...this.#objects.values()].filter((one) => one.kind === kind) as T[];
  }

  /** Resolves as soon as the objects are such that the condition holds. Rejects after a minute. */
  async until(holds: () => unknown): Promise<void> {
    const signal = AbortSignal.timeout(60_000);
    while (!holds()) await once(this.#events, 'change', { signal });
  }

  async get<T>(path: string): Promise<T> {
    this.reads.push(path);
    this.#accept(path);
    if (!path.includes('?')) return this.#at(path) as T;
    const items = [...this.#objects.values()].filter((one) => isListed(one, path));
    return { metadata: { resourceVersion: String(this.#changes.length) }, items } as T;
  }

  async create(object: KubernetesObject): Promise<boolean> {
    this.#note('create', object);
    if (this.#objects.has(objectPath(object))) return false;
    this.put({ ...object, metadata: { uid: `${this.#changes.length}-made`, generation: 1, ...object.metadata } });
    return true;
  }

  async dryRun(object: KubernetesObject): Promise<void> {
    this.tried.push(object);
    this.#accept(`dryRun ${object.kind}`);
  }

  async patch<T>(path: string, body: unknown): Promise<T> {
    const isScale = path.endsWith('/scale');
    const held = this.#at(path.replace(/\/scale$/, ''));
    this.#note('patch', held, isScale ? '/scale' : '');
    const changes = isScale ? { spec: { trainers: (body as { spec: object }).spec } } : body;
    return this.put(overlaid(held, changes) as KubernetesObject) as T;
  }

  patchByName<T>(path: string, body: unknown): Promise<T> {
    return this.patch(path, body);
  }

  async replace<T>(path: string, body: unknown): Promise<T> {
    const isStatus = path.endsWith('/status');
    const held = this.#at(path.replace(/\/status$/, ''));
    const sent = JSON.parse(JSON.stringify(body)) as KubernetesObject & { readonly status?: unknown };
    this.#note('replace', held, isStatus ? '/status' : '');
    if (sent.metadata.resourceVersion !== held.metadata.resourceVersion) {
      throw new ApiRefusal(409, 'Conflict', 'the object has been modified');
    }
    return this.put(isStatus ? { ...held, status: sent.status } : sent) as T;
  }

  async remove(path: string, { uid }: { readonly uid?: string } = {}): Promise<void> {
    const held = this.#objects.get(path);
    if (!held) return;
    this.#note('remove', held);
    if (uid !== undefined && uid !== held.metadata.uid) throw new ApiRefusal(409, 'Conflict', 'it has another uid');
    this.delete(held);
  }

  async stream(path: string, signal: AbortSignal): Promise<AsyncIterable<string>> {
    const lines = new PassThrough();
    let sent = Number(queryOf(path).get('resourceVersion'));
    const flush = (): void => {
      const changes = this.#changes.slice(sent).filter(({ object }) => isListed(object, path));
      sent = this.#changes.length;
      for (const change of changes) lines.write(`${JSON.stringify(change)}\n`);
    };
    flush();
    this.#events.on('change', flush);
    signal.addEventListener('abort', () => {
      this.#events.off('change', flush);
      lines.end();
    });
    return lines;
  }

  #at(path: string): KubernetesObject {
    const held = this.#objects.get(path);
    if (!held) throw new ApiRefusal(404, 'NotFound', `${path} not found`);
    return held;
  }

  #accept(request: string): void {
    const refusal = this.refuses(request);
    if (refusal) throw refusal;
  }

  #note(verb: string, { kind, metadata }: KubernetesObject, part = ''): void {
    const role = kind === 'Deployment' ? ` ${metadata.labels?.[labels.role]}` : '';
    const request = `${verb} ${kind}${part}${role}`;
    if (kind !== 'Event') this.writes.push(request);
    this.#accept(request);
  }

  #versioned<T extends KubernetesObject>(object: T): T {
    const metadata = { ...object.metadata, resourceVersion: String(this.#changes.length + 1) };
    return JSON.parse(JSON.stringify({ ...object, metadata })) as T;
  }

  #notify(type: string, object: KubernetesObject): void {
    this.#changes.push({ type, object });
    this.#events.emit('change');
  }
}

function objectPath({ kind, metadata }: KubernetesObject): string {
  return pathOf(kind, metadata.namespace || null, metadata.name);
}

function queryOf(path: string): URLSearchParams {
  return new URLSearchParams(path.split('?')[1]);
}

function isListed({ kind, metadata }: KubernetesObject, path: string): boolean {
  const [label, value] = queryOf(path).get('labelSelector')?.split('=') ?? [];
  const isInside = [null, metadata.namespace].some((namespace) => path.startsWith(`${pathOf(kind, namespace)}?`));
  return isInside && (label === undefined || metadata.labels?.[label] === value);
}
