// Finds a FineTuneJob or FineTuneSweep on the cluster by name or by file, and reads it from the API server.

import path from 'node:path';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import { isSweep as isSweepFile, sweepIdentity } from '@thaw/sweep/parse-sweep.ts';
import { sweepKind } from '@thaw/sweep/schema.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { type ClusterTarget, createKubectl, type Kubectl } from './kubectl.ts';

export const resource = 'finetunejobs.thaw.dev';
export const sweepResource = 'finetunesweeps.thaw.dev';

const namePattern = /^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$/;
const namesShownMax = 10;

/** A job, or a sweep whose trials are jobs. */
export type ClusterObject = FineTuneJob | FineTuneSweep;

export function isSweep(object: ClusterObject): object is FineTuneSweep {
  return object.kind === sweepKind;
}

export interface ObjectRef {
  readonly name: string;
  readonly resource: string;
  readonly kubectl: Kubectl;
}

/**
 * Resolves the name and namespace of a job or sweep. `job` is the user's argument: a name or a file. Throws
 * SourceNotFound or JobInvalid.
 */
export async function nameOnCluster(world: World, job: string, target: ClusterTarget): Promise<ObjectRef> {
  const isFile = (await fileSize(path.resolve(world.cwd, job))) !== null;
  if (isFile) {
    const text = await readJobText(path.resolve(world.cwd, job));
    if (!isSweepFile(text)) return nameInFile(world, parseJobFile(text, job), target);
    const { name, namespace } = sweepIdentity(text, job);
    const kubectl = createKubectl(world, { ...target, namespace: target.namespace ?? namespace });
    return { name, resource: sweepResource, kubectl };
  }
  if (namePattern.test(job)) return { name: job, resource, kubectl: createKubectl(world, target) };
  const message = `${job}: no such file; expected a job file, or the name of a FineTuneJob`;
  throw new ThawError('SourceNotFound', message);
}

/**
 * Reads the name and namespace from a job file. Throws JobInvalid if the name is invalid or the namespace conflicts
 * with -n.
 */
export function nameInFile(world: World, parsed: ParsedJob, target: ClusterTarget): ObjectRef {
  const { name, namespace } = parsed.job.metadata;
  if (!namePattern.test(name)) {
    const found = `${parsed.where(['metadata', 'name'])}: found "${name}"`;
    const expected = 'a Kubernetes name: at most 40 lower-case letters, digits and dashes, starting with a letter';
    throw new ThawError('JobInvalid', `${found}; expected ${expected}`);
  }
  const requestedNamespace = target.namespace ?? namespace;
  if (namespace !== undefined && requestedNamespace !== namespace) {
    const where = parsed.where(['metadata', 'namespace']);
    throw new ThawError(
      'JobInvalid',
      `${where}: ${namespace} conflicts with -n ${requestedNamespace}; specify only one namespace`,
    );
  }
  return { name, resource, kubectl: createKubectl(world, { ...target, namespace: requestedNamespace }) };
}

/** Returns the object, or null if it does not exist. */
export async function readObject<T extends ClusterObject>({
  kubectl,
  name,
  resource: kind,
}: ObjectRef): Promise<T | null> {
  const text = await kubectl.run(['get', kind, name, '--ignore-not-found', '--output=json']);
  return text.trim() === '' ? null : (JSON.parse(text) as T);
}

export const readJob = readObject<FineTuneJob>;

/** Throws NotRunning, listing the objects that exist. */
export async function refuseMissing({ kubectl, name, resource: kind }: ObjectRef): Promise<never> {
  const names = (await kubectl.run(['get', kind, '--output=name'])).split('\n').map((line) => line.split('/').at(-1));
  const missing = `${kind === sweepResource ? sweepKind : jobKind} ${name}`;
  throw new ThawError('NotRunning', `${missing} not found; ${suggestNames(name, names.filter(isText))}`);
}

/** Suggests the most similar of the existing `names`, or lists them. */
export function suggestNames(name: string, names: readonly string[]): string {
  const [near] = nearest(name, names);
  if (near !== undefined) return `did you mean ${near}?`;
  if (names.length === 0) return 'this namespace has none (select another with -n)';
  const more = names.length > namesShownMax ? `, and ${names.length - namesShownMax} more` : '';
  return `available: ${names.slice(0, namesShownMax).join(', ')}${more}`;
}

function isText(text: string | undefined): text is string {
  return text !== undefined && text !== '';
}
