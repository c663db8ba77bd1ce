// Finds what a job names by `file:`, and where the cluster has it. `file:` begins at the job file's folder on a laptop
// and at the root of the workspace on a cluster, so a path that stays below the folder is the same on both.

import path from 'node:path';
import { ThawError } from '../errors/thaw-error.ts';
import type { ParsedJob } from '../job/parse.ts';
import type { FieldPath } from '../job/problem.ts';
import { leadsOut } from '../system/leads-out.ts';
import { workspaceCache } from './names.ts';

export interface JobSource {
  readonly field: FieldPath;
  readonly kind: 'model' | 'adapters' | 'data' | 'place';
  /** Path of the source without `file:`, in its shortest form. */
  readonly location: string;
}

type Named = readonly [JobSource['field'], JobSource['kind'], string | undefined];

/** Folders of the workspace that belong to the cluster. */
export const ownFolders: readonly string[] = [workspaceCache, 'jobs'];

/** The sources that a job names by `file:`. Throws JobInvalid for one that the cluster cannot have under that path. */
export function fileSources(parsed: ParsedJob): JobSource[] {
  const sources = writtenSources(parsed);
  for (const { field, location } of sources) requireBelow(location, parsed.where(field));
  return sources;
}

/** The sources that a job names by `file:`, without a check: a pod may have more volumes than the workspace. */
export function writtenSources({ job }: Pick<ParsedJob, 'job'>): JobSource[] {
  const { model, data, retention } = job.spec;
  const { folders } = data.split;
  const inFolders = (['train', 'validation', 'test'] as const).map(
    (set): Named => [['spec', 'data', 'split', 'folders', set], 'data', folders?.[set]],
  );
  const named: readonly Named[] = [
    [['spec', 'model', 'source'], 'model', model.source],
    [['spec', 'model', 'weights', 'source'], 'model', model.weights?.source],
    [['spec', 'model', 'adapters', 'source'], 'adapters', model.adapters?.source],
    // Where the job's sets have folders of their own, the source is only what their paths start from.
    [['spec', 'data', 'source'], folders ? 'place' : 'data', data.source],
    ...inFolders,
    [['spec', 'retention', 'source'], 'data', retention?.source],
  ];
  return named.flatMap(([field, kind, source]) => {
    const [, location] = /^file:(.*)$/.exec(source ?? '') ?? [];
    if (location === undefined) return [];
    return [{ field, kind, location: path.posix.normalize(location).replace(/\/$/, '') }];
  });
}

/** Whether a source lies in the workspace already, such as the result of another job. */
export function isOfCluster({ location }: JobSource): boolean {
  return ownFolders.includes(location.split('/')[0] ?? '');
}

function requireBelow(location: string, where: string): void {
  const normal = path.posix.normalize(location);
  if (!leadsOut(normal)) return;
  const name = path.posix.basename(normal).replace('..', 'data');
  const remedy = `\`ln -s ${normal} ${name}\` beside the job file and file:${name} are good for both`;
  throw new ThawError(
    'JobInvalid',
    `${where}: found file:${location}, which leads out of the job file's folder; the cluster has only what is below it; ${remedy}`,
  );
}
