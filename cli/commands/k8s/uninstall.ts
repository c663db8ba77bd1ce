// The command `thaw k8s uninstall`, which removes one operator and its objects. Running jobs keep training, their
// outputs are kept, and a later install adopts them. Namespaces are never deleted, because that would delete their
// contents. The FineTuneJob CRD is kept while any jobs exist.

import { labels, managerName, operatorKeyName } from '@thaw/cluster/names.ts';
import { watchedNamespacesOf } from '@thaw/cluster/watched-namespaces.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { resource } from '../../cluster/cluster-job.ts';
import { createKubectl, type Kubectl, listObjects } from '../../cluster/kubectl.ts';
import { namespacesManagedBy, obsoleteBindings, restrictToNamespaces } from './managed-namespaces.ts';
import {
  type ClusterObject,
  type ClusterRoleBinding,
  getLiveObjects,
  type ManifestOptions,
  readManifests,
  removeObjects,
} from './manifests.ts';
import { isOperator, listOperators, namespaceOf, type OperatorDeployment, servesAll } from './operators.ts';

interface UninstallOptions extends ManifestOptions {
  readonly jobs: boolean;
}

const listClaimsHint = `kubectl get pvc -A -l ${labels.partOf}=thaw lists them`;

export function uninstallCommand(world: World): Command {
  return new Command('uninstall')
    .description('remove the operator, keeping jobs and their outputs')
    .option('--overlay <folder>', 'kustomize overlay used for the installation')
    .option('--jobs', "also stop and delete the operator's FineTuneJobs; their outputs are kept", false)
    .option('-n, --namespace <name>', 'namespace of the operator')
    .option('--context <name>', 'kubectl context (default: the current context)')
    .action((options: UninstallOptions) => uninstall(world, options));
}

async function uninstall(world: World, options: UninstallOptions): Promise<void> {
  const kubectl = createKubectl(world, { context: options.context });
  const { ofCluster, ofOperator } = await readManifests(world, kubectl, options);
  const print = (text: string): void => void writeText(world.stdout, `${text}\n`);
  if (ofOperator.length === 0) {
    await removeCrd(kubectl, ofCluster, options);
    return print(`removed the FineTuneJob CRD; job outputs remain in their PersistentVolumeClaims\n${listClaimsHint}`);
  }
  const installed = (await getLiveObjects(kubectl, ofOperator)).filter((object) => isOwn(object, ofOperator));
  const operators = installed.filter(isOperator);
  const served = namespacesManagedBy(installed, ofOperator);
  const others = ofCluster.length === 0 ? [] : await otherOperators(kubectl, operators);
  const kinds = await knownKinds(kubectl);
  // Delete the jobs first, while the operator can still stop them gracefully.
  if (options.jobs && kinds.length > 0)
    await removeJobs(kubectl, kinds, { own: restrictToNamespaces(ofOperator, served).filter(isOperator), others });
  const isLast = options.jobs && others.length === 0;
  const own = [...installed, ...obsoleteBindings(ofOperator, served, null), ...operators.map(leaseOf)];
  const all = [...own, ...(isLast ? await getLiveObjects(kubectl, ofCluster) : [])];
  // Remaining jobs need the operator's key, so that the next operator can adopt them without restarting their pods.
  await removeObjects(kubectl, [...all, ...(options.jobs ? ofOperator.filter(isOperator).map(operatorKeySecret) : [])]);
  if (all.length === 0) return print('found no operator to remove');
  const remainingJobs = options.jobs || kinds.length === 0 || ofCluster.length === 0 ? [] : await listJobs(kubectl);
  const jobs = remainingJobs.length === 0 ? '' : ` and kept ${plural(remainingJobs.length, 'FineTuneJob')}`;
  print(`removed the operator${jobs}; job outputs remain in their PersistentVolumeClaims\n${listClaimsHint}`);
}

/** The leader election Lease. If left behind, it would block the next operator for 30 seconds. */
function leaseOf(operator: OperatorDeployment): ClusterObject {
  const metadata = { name: managerName, namespace: namespaceOf(operator) };
  return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
}

/** The Secret from which the operator derives its jobs' credentials. */
function operatorKeySecret(operator: OperatorDeployment): ClusterObject {
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: operatorKeyName, namespace: namespaceOf(operator) } };
}

/**
 * Whether an object belongs to this operator. A binding of the same name may belong to an operator in another
 * namespace.
 */
function isOwn(object: ClusterObject, operatorObjects: readonly ClusterObject[]): boolean {
  if (object.kind !== 'ClusterRoleBinding') return true;
  const namespaces = new Set(operatorObjects.map(({ metadata }) => metadata.namespace));
  return ((object as ClusterRoleBinding).subjects ?? []).every(({ namespace }) => namespaces.has(namespace));
}

async function otherOperators(
  kubectl: Kubectl,
  own: readonly OperatorDeployment[],
): Promise<readonly OperatorDeployment[]> {
  const namespaces = own.map(namespaceOf);
  return (await listOperators(kubectl)).filter((operator) => !namespaces.includes(namespaceOf(operator)));
}

/** Returns Thaw's installed resource kinds. Sweeps come first, because a sweep recreates its deleted jobs. */
async function knownKinds(kubectl: Kubectl): Promise<readonly string[]> {
  const known = await kubectl.run(['api-resources', '--api-group=thaw.dev', '--output=name']);
  const kinds = known.split('\n').filter((line) => line.trim() !== '');
  return kinds.toSorted((a, b) => Number(a === resource) - Number(b === resource));
}

/** Deletes the jobs and sweeps that this operator manages, except in namespaces that have their own operator. */
async function removeJobs(
  kubectl: Kubectl,
  kinds: readonly string[],
  { own, others }: Readonly<Record<'own' | 'others', readonly OperatorDeployment[]>>,
): Promise<void> {
  const removeIn = (...scope: readonly string[]): Promise<string> =>
    kubectl.run(['delete', kinds.join(), '--all', ...scope, '--wait=true']);
  const served = new Set(others.flatMap((other) => watchedNamespacesOf(other) ?? namespaceOf(other)));
  if (!own.some(servesAll)) {
    const listed = own.flatMap((operator) => watchedNamespacesOf(operator) ?? []);
    for (const scope of listed) if (!served.has(scope)) await removeIn(`--namespace=${scope}`);
    return;
  }
  if (served.size === 0) return void (await removeIn('--all-namespaces'));
  const namespaces = new Set((await listJobs(kubectl)).map(namespaceOf));
  for (const scope of namespaces) if (!served.has(scope)) await removeIn(`--namespace=${scope}`);
}

/** Deletes the FineTuneJob CRD. Throws ClusterFailed while it is still in use. */
async function removeCrd(
  kubectl: Kubectl,
  clusterObjects: readonly ClusterObject[],
  { jobs }: Pick<UninstallOptions, 'jobs'>,
): Promise<void> {
  const [operator] = await listOperators(kubectl);
  if (operator) {
    const found = `an operator in ${namespaceOf(operator)} still needs the FineTuneJob CRD`;
    throw new ThawError('ClusterFailed', `${found}; uninstall that operator first`);
  }
  const remainingJobs = (await knownKinds(kubectl)).length > 0 ? await listJobs(kubectl) : [];
  if (remainingJobs.length > 0 && !jobs) {
    const found = `removing the CRD would delete ${plural(remainingJobs.length, 'FineTuneJob')}`;
    throw new ThawError('ClusterFailed', `${found}; pass --jobs to confirm`);
  }
  await removeObjects(kubectl, clusterObjects);
}

async function listJobs(kubectl: Kubectl): Promise<readonly ClusterObject[]> {
  return listObjects(kubectl, resource, '--all-namespaces');
}
