// Expands the short form of a job file to the full Kubernetes form: adds apiVersion, kind, metadata, spec and `file:`
// prefixes. Nothing else is inferred.

import path from 'node:path';
import type { FieldPath } from '@thaw/common/schema/problem.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { apiVersion, jobKind, jobSchema } from './schema/job.ts';

export interface CompletedJob {
  /** The whole job, in the form that a cluster takes. */
  readonly value: unknown;
  /** Maps a field's path in the full form to its path in the file. */
  pathInFile(path: FieldPath): FieldPath;
}

const specKeys = new Set(Object.keys(jobSchema.shape.spec.shape));

export function completedJob(given: unknown, fileName: string): CompletedJob {
  if (!isFields(given)) return { value: given, pathInFile: (path) => path };
  const isBare = !('spec' in given) && Object.keys(given).some((key) => specKeys.has(key));
  const { apiVersion: version = apiVersion, kind = jobKind, metadata = {}, ...rest } = given;
  const named = isFields(metadata) ? { name: nameOf(fileName), ...metadata } : metadata;
  const { spec, ...others } = isBare ? { spec: rest } : (rest as Fields);
  return {
    value: {
      apiVersion: version,
      kind,
      metadata: named,
      ...others,
      ...(spec !== undefined && { spec: withSources(spec) }),
    },
    pathInFile: (path) => (isBare && path[0] === 'spec' ? path.slice(1) : path),
  };
}

/** Expands string sources: `data: photos` means `data: {source: 'file:photos'}`. */
function withSources(spec: unknown): unknown {
  if (!isFields(spec)) return spec;
  const named = (value: unknown): unknown => (typeof value === 'string' ? { source: value } : value);
  const { model, data } = spec;
  const completed = {
    ...spec,
    ...('model' in spec && { model: named(model) }),
    ...('data' in spec && { data: named(data) }),
  };
  return mapSources(completed, withScheme);
}

/** Applies `change` to every source in the value, at any depth. */
export function mapSources(value: unknown, change: (source: string) => string): unknown {
  if (!isFields(value)) return value;
  const changed = (inner: unknown): unknown => (typeof inner === 'string' ? change(inner) : inner);
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => {
      if (key === 'source' && typeof inner === 'string') return [key, change(inner)];
      if (key !== 'folders' || !isFields(inner)) return [key, mapSources(inner, change)];
      return [key, Object.fromEntries(Object.entries(inner).map(([set, at]) => [set, changed(at)]))];
    }),
  );
}

/** Adds `file:` to a source without a scheme. */
function withScheme(source: string): string {
  return source === '' || /^[a-zA-Z][a-zA-Z0-9]*:/.test(source) ? source : `file:${source}`;
}

/** Derives a valid Kubernetes name from the job file's name. */
export function nameOf(fileName: string): string {
  const stem = path.basename(fileName).replace(/\.(ya?ml|json)$/i, '');
  const name = stem
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^a-z0-9.-]+/g, '-')
    .replace(/^[^a-z0-9]+|[^a-z0-9]+$/g, '');
  return name === '' ? 'job' : name.slice(0, 63).replace(/[^a-z0-9]+$/, '');
}
