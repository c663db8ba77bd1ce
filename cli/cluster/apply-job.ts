// Applies a job or sweep to the cluster. Sends the parsed object instead of the file's text, because kubectl parses
// some YAML scalars differently.

import { type FineTuneJob, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { type ClusterObject, type ObjectRef, readObject, sweepResource } from './cluster-job.ts';

export interface ApplyOptions {
  /** Overrides trainers.replicas of the job file. */
  readonly trainers?: number | undefined;
  /** Whether the job starts over if one with its name has ended. Its output is kept. */
  readonly overwrite: boolean;
}

const fieldManager = 'thaw';
const appliedByKubectl = 'kubectl.kubernetes.io/last-applied-configuration';

/** Applies the job and returns the cluster's object. Throws OutputConflict, JobInvalid and kubectl's errors. */
export async function applyJob(
  named: ObjectRef,
  { given }: ParsedJob,
  { trainers, overwrite }: ApplyOptions,
): Promise<FineTuneJob> {
  const { kubectl, name } = named;
  const results = `\`thaw results ${name}${kubectl.flags}\` downloads its output`;
  const remedy = `${results}, --overwrite restarts the job and moves that output aside`;
  const existing = await activeObject<FineTuneJob>(named, overwrite, remedy);
  // The job may have been scaled since; reattaching must not undo that.
  const replicas = trainers ?? existing?.spec.trainers.replicas;
  const object = replicas === undefined ? given : withTrainers(given, replicas);
  // Reattaching must neither add nor remove the annotation.
  const startsOver = existing ? existing.metadata.annotations?.[annotations.overwrite] === 'true' : overwrite;
  return applyObject(named, startsOver ? withOverwrite(object) : object, existing).catch((thrown: unknown) => {
    throw existing ? explainImmutableJob(name, thrown) : thrown;
  });
}

/**
 * Returns the active object of that name, or null. A failed job is deleted, so that the next one continues it. So is
 * any finished object if `overwrite` is set; otherwise this throws OutputConflict with the remedy.
 */
export async function activeObject<T extends ClusterObject>(
  named: ObjectRef,
  overwrite: boolean,
  remedy: string,
): Promise<T | null> {
  const { kubectl, name, resource } = named;
  // This is the first request to the cluster, so an interactive login can prompt here.
  const existing = await readObject<T>(named);
  const end = existing && terminalCondition(existing);
  if (!end) return existing;
  const [what, cascade] = resource === sweepResource ? ['sweep', ['--cascade=foreground']] : ['job', []];
  if (!overwrite && (what === 'sweep' || end.type === 'Complete'))
    throw new ThawError(
      'OutputConflict',
      `${what} ${name} has already finished on the cluster (${end.reason}); ${remedy}`,
    );
  await kubectl.run(['delete', resource, name, '--ignore-not-found', '--wait=true', ...cascade]);
  return null;
}

/** Runs `kubectl apply` and returns the stored object. `existing` is the object on the cluster, or null for a new one. */
export async function applyObject<T extends ClusterObject>(
  { kubectl }: ObjectRef,
  object: unknown,
  existing: T | null,
): Promise<T> {
  // Use client-side apply for an object created by `kubectl apply`, because the next `kubectl apply` needs its
  // last-applied-configuration annotation.
  const isByKubectl = existing?.metadata.annotations?.[appliedByKubectl] !== undefined;
  const ownership = isByKubectl ? [] : ['--server-side', `--field-manager=${fieldManager}`, '--force-conflicts'];
  const args = ['apply', ...ownership, '--filename=-', '--output=json'];
  return JSON.parse(await kubectl.run(args, { input: JSON.stringify(object) })) as T;
}

function withOverwrite(given: unknown): unknown {
  const { metadata, ...object } = given as Pick<FineTuneJob, 'metadata'>;
  return {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [annotations.overwrite]: 'true' } },
  };
}

function withTrainers(given: unknown, replicas: number): unknown {
  const { spec, ...object } = given as { readonly spec: { readonly trainers?: object } };
  return { ...object, spec: { ...spec, trainers: { ...spec.trainers, replicas } } };
}

/** Explains an immutable-field error: the model, data and schedule of a running job cannot be changed. */
function explainImmutableJob(name: string, thrown: unknown): unknown {
  const error = toThawError(thrown);
  if (error.code !== 'JobInvalid' || !error.message.includes('cannot be changed')) return thrown;
  const remedy = `job ${name} is running with a different job file; wait for it, cancel it, or rename this job`;
  return new ThawError('OutputConflict', `${error.message}; ${remedy}`, { cause: thrown });
}
