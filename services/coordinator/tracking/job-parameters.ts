// Flattens a job's hyperparameters for experiment trackers: every setting that affects the trained model, plus the
// sources.

import { decisiveFields } from '@thaw/job/job-digest.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';

export type ParameterValue = string | number | boolean;
export type Parameters = Readonly<Record<string, ParameterValue>>;

/** Keys are paths that refer to stages by name, as in `stages.head.learningRate`. Empty values are omitted. */
export function jobParameters(job: ResolvedJob): Parameters {
  const { apiVersion: _version, model, data, ...others } = decisiveFields(job);
  const settings = {
    ...others,
    model: { source: job.model.source, ...(model as object) },
    data: { source: job.data.source, ...(data as object) },
  };
  return Object.fromEntries(flat('', settings));
}

/** Strips the user name, password and query from a URL, since they can contain credentials. */
export function withoutCredentials(text: string): string {
  return text.replace(/^([a-z][a-z0-9+.-]*:\/\/)[^/@]*@/i, '$1').replace(/^(https?:\/\/[^?#]*)[?#].*$/i, '$1');
}

function flat(path: string, value: unknown): readonly (readonly [path: string, value: ParameterValue])[] {
  if (value === null || value === undefined || (Array.isArray(value) && value.length === 0)) return [];
  if (typeof value === 'string') return [[path, withoutCredentials(value)]];
  if (typeof value !== 'object') return [[path, value as ParameterValue]];
  const named = Array.isArray(value) ? byName(value) : Object.entries(value);
  if (named === null) return [[path, JSON.stringify(value)]];
  return named.flatMap(([name, inner]) => flat(path === '' ? name : `${path}.${name}`, inner));
}

/** The items of a list by their names; null if they have none. */
function byName(items: readonly unknown[]): readonly (readonly [string, unknown])[] | null {
  const named = items.map((item) => {
    const { name, ...others } = (item ?? {}) as { readonly name?: unknown };
    return typeof name === 'string' ? ([name, others] as const) : null;
  });
  return named.includes(null) ? null : (named as readonly (readonly [string, unknown])[]);
}
