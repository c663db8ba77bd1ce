// Client for MLflow's REST API: https://mlflow.org/docs/latest/api_reference/rest-api.html. Errors quote the server's
// response, never the request.

import { readFile } from 'node:fs/promises';
import type { MlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { MlflowRefusal, type MlflowStore } from './mlflow-store.ts';

const requestMilliseconds = 10_000;
/** Maximum length of a response quoted in an error. */
const quotedCharactersMax = 300;

export async function mlflowServer(env: MlflowEnvironment): Promise<MlflowStore> {
  const { username, password, origin, pathname } = new URL(env.trackingUri);
  const authorization = await authorizationOf(env, [username, password].map(decodeURIComponent));
  const base = `${origin}${pathname.replace(/\/+$/, '')}/api/2.0`;

  const send = async (method: 'GET' | 'POST' | 'PUT', endpoint: string, body?: string): Promise<string> => {
    const type = method === 'PUT' ? 'application/octet-stream' : 'application/json';
    const response = await fetchExternal(new URL(`${base}/${endpoint}`), {
      method,
      headers: { 'content-type': type, ...(authorization && { authorization }) },
      signal: AbortSignal.timeout(requestMilliseconds),
      ...(body !== undefined && { body }),
    });
    const text = await response.text();
    if (response.ok) return text;
    throw refusalOf(response.status, text);
  };
  const request = async <T>(
    method: 'GET' | 'POST',
    endpoint: string,
    fields: Readonly<Record<string, unknown>>,
  ): Promise<T> => {
    const query = method === 'GET' ? `?${new URLSearchParams(fields as Record<string, string>)}` : '';
    const body = method === 'POST' ? JSON.stringify(fields) : undefined;
    return JSON.parse((await send(method, `mlflow/${endpoint}${query}`, body)) || '{}') as T;
  };

  return {
    async experimentOf(name) {
      const find = () => request<FoundExperiment>('GET', 'experiments/get-by-name', { experiment_name: name });
      const found = await find().catch(orMissing);
      if (found) return found.experiment.experiment_id;
      const created = await request<{ readonly experiment_id: string }>('POST', 'experiments/create', { name }).catch(
        orMissing,
      );
      // Another run may have created the experiment concurrently.
      return created?.experiment_id ?? (await find()).experiment.experiment_id;
    },
    async createRun({ experimentId, name, user, startTime }) {
      const run = { experiment_id: experimentId, run_name: name, user_id: user, start_time: startTime };
      const created = await request<{ readonly run: { readonly info: { readonly run_id: string } } }>(
        'POST',
        'runs/create',
        run,
      );
      return created.run.info.run_id;
    },
    async logBatch(runId, batch) {
      await request('POST', 'runs/log-batch', { run_id: runId, ...batch });
    },
    async updateRun(runId, status, endTime) {
      await request('POST', 'runs/update', { run_id: runId, status, ...(endTime !== null && { end_time: endTime }) });
    },
    async logArtifacts(runId, artifacts) {
      const { run } = await request<FoundRun>('GET', 'runs/get', { run_id: runId });
      const folder = proxiedFolder(run.info.artifact_uri ?? '');
      for (const { name, text } of artifacts) await send('PUT', `mlflow-artifacts/artifacts${folder}/${name}`, text);
    },
  };
}

interface FoundRun {
  readonly run: { readonly info: { readonly artifact_uri?: string } };
}

/** Returns a run's folder in the server's artifact proxy. Thaw has no credentials for a store that clients write directly. */
function proxiedFolder(artifactUri: string): string {
  if (artifactUri.startsWith('mlflow-artifacts:')) return new URL(artifactUri).pathname.replace(/\/+$/, '');
  throw new MlflowRefusal(
    "the server does not proxy this experiment's artifacts; start it with --serve-artifacts, and use a new experiment",
  );
}

interface FoundExperiment {
  readonly experiment: { readonly experiment_id: string };
}

function orMissing(thrown: unknown): null {
  if (thrown instanceof MlflowRefusal) return null;
  throw thrown;
}

/** Statuses that are not retried. 401 and 403 are retried, because permissions can be granted in the meantime. */
const refusals: ReadonlySet<number> = new Set([400, 404, 413, 422]);

function refusalOf(status: number, text: string): Error {
  const message = `HTTP status ${status}: ${messageIn(text).slice(0, quotedCharactersMax)}`;
  return refusals.has(status) ? new MlflowRefusal(message) : new Error(message);
}

function messageIn(text: string): string {
  try {
    return (JSON.parse(text) as { readonly message?: string }).message ?? text;
  } catch {
    return text;
  }
}

/**
 * The Authorization header that MLflow's own client would send, or null. `fromUrl` is the URL's user and password.
 */
async function authorizationOf(
  { token, username, password, credentialsFile }: MlflowEnvironment,
  fromUrl: readonly string[],
): Promise<string | null> {
  const saved = await credentialsIn(credentialsFile);
  const user = username ?? saved.mlflow_tracking_username;
  const secret = password ?? saved.mlflow_tracking_password;
  const basic = (pair: readonly string[]): string => `Basic ${Buffer.from(pair.join(':')).toString('base64')}`;
  if (user && secret) return basic([user, secret]);
  if (token) return `Bearer ${token}`;
  return fromUrl[0] ? basic(fromUrl) : null;
}

/** The fields under `[mlflow]` in a file with `name = value`; none where there is no file. */
async function credentialsIn(file: string): Promise<Readonly<Record<string, string>>> {
  const text = await readFile(file, 'utf8').catch(() => '');
  const section = text.split(/^(?=\[)/m).find((part) => part.startsWith('[mlflow]')) ?? '';
  return Object.fromEntries(
    [...section.matchAll(/^\s*(\w+)\s*[=:]\s*(.*?)\s*$/gm)].map(([, name = '', value = '']) => [
      name.toLowerCase(),
      value,
    ]),
  );
}
