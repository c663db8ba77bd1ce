// Lists a job's `file:` sources. Their paths are relative to the job file's folder locally and to the workspace root on
// a cluster, so a path inside that folder works in both.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FieldPath } from '@thaw/common/schema/problem.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { workspaceCache } from './names.ts';

export interface JobSource {
  readonly field: FieldPath;
  /** The source's content. 'place' is only the base path of a dataset whose splits have their own folders. */
  readonly kind: 'model' | 'adapters' | 'data' | 'place';
  /** Normalized path of the source, without `file:`. */
  readonly location: string;
}

type Named = readonly [JobSource['field'], JobSource['kind'], string | undefined];

/** Folders of the workspace that belong to the cluster. */
export const clusterFolders: readonly string[] = [workspaceCache, 'jobs'];

/** A job's `file:` sources. Throws JobInvalid for a path outside the job file's folder. */
export function fileSources(parsed: ParsedJob): JobSource[] {
  const sources = uncheckedFileSources(parsed);
  for (const { field, location } of sources) requireInsideFolder(location, parsed.where(field));
  return sources;
}

/** A job's `file:` sources, unchecked, because a pod may mount volumes other than the workspace. */
export function uncheckedFileSources({ job }: Pick<ParsedJob, 'job'>): JobSource[] {
  const { model, data, retention } = job.spec;
  const { folders } = data.split;
  const splitSources = (['train', 'validation', 'test'] as const).map(
    (set): Named => [['spec', 'data', 'split', 'folders', set], 'data', folders?.[set]],
  );
  const named: readonly Named[] = [
    [['spec', 'model', 'source'], 'model', model.source],
    [['spec', 'model', 'weights', 'source'], 'model', model.weights?.source],
    [['spec', 'model', 'adapters', 'source'], 'adapters', model.adapters?.source],
    // If each split has its own folder, the source is only their base path.
    [['spec', 'data', 'source'], folders ? 'place' : 'data', data.source],
    ...splitSources,
    [['spec', 'retention', 'source'], 'data', retention?.source],
  ];
  return named.flatMap(([field, kind, source]) => {
    const [, location] = /^file:(.*)$/.exec(source ?? '') ?? [];
    if (location === undefined) return [];
    return [{ field, kind, location: path.posix.normalize(location).replace(/\/$/, '') }];
  });
}

/** Whether a source is already in the workspace, such as another job's trained model. */
export function isInClusterFolder({ location }: JobSource): boolean {
  return clusterFolders.includes(location.split('/')[0] ?? '');
}

function requireInsideFolder(location: string, where: string): void {
  const normal = path.posix.normalize(location);
  if (!escapesFolder(normal)) return;
  const name = path.posix.basename(normal).replace('..', 'data');
  const remedy = `run \`ln -s ${normal} ${name}\` next to the job file and use file:${name}`;
  throw new ThawError(
    'JobInvalid',
    `${where}: file:${location} is outside the job file's folder, so the cluster cannot access it; ${remedy}`,
  );
}
