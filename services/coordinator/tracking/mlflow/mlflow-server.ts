// Client for MLflow's REST API: https://mlflow.org/docs/latest/api_reference/rest-api.html. Errors quote the server's
// response, never the request.

import { readFile } from 'node:fs/promises';
import type { MlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { fetchOutside } from '@thaw/common/network/outside-fetch.ts';
import { MlflowRefusal, type MlflowStore } from './mlflow-store.ts';

const requestMilliseconds = 10_000;
/** Maximum length of a response quoted in an error. */
const quotedCharactersMax = 300;

export async function mlflowServer(env: MlflowEnvironment): Promise<MlflowStore> {
  const { username, password, origin, pathname } = new URL(env.trackingUri);
  const authorization = await authorizationOf(env, [username, password].map(decodeURIComponent));
  const base = `${origin}${pathname.replace(/\/+$/, '')}/api/2.0/mlflow`;

  const ask = async <T>(
    method: 'GET' | 'POST',
    place: string,
    fields: Readonly<Record<string, unknown>>,
  ): Promise<T> => {
    const query = method === 'GET' ? `?${new URLSearchParams(fields as Record<string, string>)}` : '';
    const response = await fetchOutside(new URL(`${base}/${place}${query}`), {
      method,
      headers: { 'content-type': 'application/json', ...(authorization && { authorization }) },
      signal: AbortSignal.timeout(requestMilliseconds),
      ...(method === 'POST' && { body: JSON.stringify(fields) }),
    });
    const text = await response.text();
    if (response.ok) return JSON.parse(text || '{}') as T;
    throw refusalOf(response.status, text);
  };

  return {
    async experimentOf(name) {
      const find = () => ask<FoundExperiment>('GET', 'experiments/get-by-name', { experiment_name: name });
      const found = await find().catch(orMissing);
      if (found) return found.experiment.experiment_id;
      const made = await ask<{ readonly experiment_id: string }>('POST', 'experiments/create', { name }).catch(
        orMissing,
      );
      // Another run may have created the experiment concurrently.
      return made?.experiment_id ?? (await find()).experiment.experiment_id;
    },
    async createRun({ experimentId, name, user, startTime }) {
      const run = { experiment_id: experimentId, run_name: name, user_id: user, start_time: startTime };
      const made = await ask<{ readonly run: { readonly info: { readonly run_id: string } } }>(
        'POST',
        'runs/create',
        run,
      );
      return made.run.info.run_id;
    },
    async logBatch(runId, batch) {
      await ask('POST', 'runs/log-batch', { run_id: runId, ...batch });
    },
    async updateRun(runId, status, endTime) {
      await ask('POST', 'runs/update', { run_id: runId, status, ...(endTime !== null && { end_time: endTime }) });
    },
  };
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
  const said = `HTTP status ${status}: ${messageIn(text).slice(0, quotedCharactersMax)}`;
  return refusals.has(status) ? new MlflowRefusal(said) : new Error(said);
}

function messageIn(text: string): string {
  try {
    return (JSON.parse(text) as { readonly message?: string }).message ?? text;
  } catch {
    return text;
  }
}

/**
 * The Authorization header that MLflow's own client would send, or null. `inAddress` is the URL's user and password.
 */
async function authorizationOf(
  { token, username, password, credentialsFile }: MlflowEnvironment,
  inAddress: readonly string[],
): Promise<string | null> {
  const kept = await credentialsIn(credentialsFile);
  const user = username ?? kept.mlflow_tracking_username;
  const word = password ?? kept.mlflow_tracking_password;
  const basic = (pair: readonly string[]): string => `Basic ${Buffer.from(pair.join(':')).toString('base64')}`;
  if (user && word) return basic([user, word]);
  if (token) return `Bearer ${token}`;
  return inAddress[0] ? basic(inAddress) : null;
}

/** The fields under `[mlflow]` in a file with `name = value`; none where there is no file. */
async function credentialsIn(file: string): Promise<Readonly<Record<string, string>>> {
  const text = await readFile(file, 'utf8').catch(() => '');
  const [, own = ''] = /^\[mlflow\]$([^[]*)/m.exec(text) ?? [];
  return Object.fromEntries(
    [...own.matchAll(/^\s*(\w+)\s*[=:]\s*(.*?)\s*$/gm)].map(([, name = '', value = '']) => [name.toLowerCase(), value]),
  );
}
