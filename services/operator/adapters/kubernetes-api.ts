// A minimal HTTP client for the API server. The generated client would load 75 MB of classes for kinds that the
// operator never uses, so the library supplies only the server URL and credentials.

import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import type { RequestBudget } from './request-budget.ts';
import { pathOf } from './resource-paths.ts';

/** An error with which the API server refused a request. */
export class ApiRefusal extends Error {
  readonly status: number;
  /** The Status reason, such as AlreadyExists, Conflict or Forbidden. */
  readonly reason: string;

  constructor(status: number, reason: string, message: string) {
    super(message);
    this.name = 'ApiRefusal';
    this.status = status;
    this.reason = reason;
  }
}

/** Resolves with null if the API server answers with one of these statuses. */
export function unlessMissing<T>(request: Promise<T>, statuses: readonly number[] = [404]): Promise<T | null> {
  return request.catch((thrown: unknown) => {
    if (thrown instanceof ApiRefusal && statuses.includes(thrown.status)) return null;
    throw thrown;
  });
}

export interface ListOf<T> {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly T[];
}

export interface KubernetesApi {
  get<T>(path: string): Promise<T>;
  /** Creates the object. Returns false if it exists already, and leaves that one as it is. */
  create(object: KubernetesObject): Promise<boolean>;
  /** Passes the object through validation and admission without storing it. */
  dryRun(object: KubernetesObject): Promise<void>;
  /** Applies a JSON merge patch. */
  patch<T>(path: string, body: unknown): Promise<T>;
  /** Applies a strategic merge patch, which works only for built-in kinds. */
  patchByName<T>(path: string, body: unknown): Promise<T>;
  replace<T>(path: string, body: unknown): Promise<T>;
  /** Deletes the object, if it exists. `uid` is a precondition that protects a newer object with the same name. */
  remove(path: string, options?: { readonly uid?: string; readonly gracePeriodSeconds?: number }): Promise<void>;
  /** Streams a response body until `signal` aborts. */
  stream(path: string, signal: AbortSignal): Promise<AsyncIterable<Buffer | string>>;
}

const requestMilliseconds = 30_000;

export function kubernetesApi(config: KubeConfig, budget: RequestBudget): KubernetesApi {
  const server = config.getCurrentCluster()?.server;
  if (!server) throw new Error('no cluster is configured; expected a service account or a KUBECONFIG');
  const agent = new https.Agent({ keepAlive: true });

  const open = async (method: string, path: string, options: RequestOptions = {}) => {
    await budget.take();
    const { body, contentType = 'application/json', signal = AbortSignal.timeout(requestMilliseconds) } = options;
    const sentBody = body === undefined ? null : Buffer.from(JSON.stringify(body));
    const headers = {
      accept: 'application/json',
      // `kubectl get --show-managed-fields` shows the operator's changes under this name.
      'user-agent': 'thaw-operator',
      // Node does not set the length of a DELETE's body by itself.
      ...(sentBody && { 'content-type': contentType, 'content-length': sentBody.length }),
    };
    const request: https.RequestOptions = { method, headers, signal, ...(!options.isEndless && { agent }) };
    await config.applyToHTTPSOptions(request);
    // The library sets its own agent. Replacing it is safe, because the certificates are also in the options.
    if (!options.isEndless) request.agent = agent;
    return new Promise<import('node:http').IncomingMessage>((resolve, reject) => {
      const sent = https.request(new URL(path, server), request, resolve);
      sent.once('error', reject);
      sent.end(sentBody ?? undefined);
    });
  };
  const requestJson = async (method: string, path: string, options?: RequestOptions): Promise<unknown> => {
    const response = await open(method, path, options);
    const responseText = await text(response);
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return responseText === '' ? undefined : JSON.parse(responseText);
    throw refusalOf(status, responseText);
  };

  return {
    get: async <T>(path: string) => (await requestJson('GET', path)) as T,
    async create(object) {
      try {
        await requestJson('POST', pathOf(object.kind, object.metadata.namespace), { body: object });
        return true;
      } catch (thrown) {
        if (thrown instanceof ApiRefusal && thrown.reason === 'AlreadyExists') return false;
        throw thrown;
      }
    },
    async dryRun(object) {
      await requestJson('POST', `${pathOf(object.kind, object.metadata.namespace)}?dryRun=All`, { body: object });
    },
    patch: async <T>(path: string, body: unknown) =>
      (await requestJson('PATCH', path, { body, contentType: 'application/merge-patch+json' })) as T,
    patchByName: async <T>(path: string, body: unknown) =>
      (await requestJson('PATCH', path, { body, contentType: 'application/strategic-merge-patch+json' })) as T,
    replace: async <T>(path: string, body: unknown) => (await requestJson('PUT', path, { body })) as T,
    async remove(path, { uid, ...grace } = {}) {
      const body = { propagationPolicy: 'Background', ...grace, ...(uid !== undefined && { preconditions: { uid } }) };
      await unlessMissing(requestJson('DELETE', path, { body }));
    },
    async stream(path, signal) {
      const response = await open('GET', path, { signal, isEndless: true });
      if (response.statusCode === 200) return response;
      throw refusalOf(response.statusCode ?? 0, await text(response));
    },
  };
}

interface RequestOptions {
  readonly body?: unknown;
  readonly contentType?: string;
  readonly signal?: AbortSignal;
  /** True for a request that stays open, on a connection of its own. */
  readonly isEndless?: boolean;
}

function refusalOf(status: number, responseText: string): ApiRefusal {
  try {
    const { reason = '', message = responseText } = JSON.parse(responseText) as { reason?: string; message?: string };
    return new ApiRefusal(status, reason, message);
  } catch {
    return new ApiRefusal(status, '', `the API server returned ${status}: ${responseText.slice(0, 200)}`);
  }
}
