// The command `thaw k8s uninstall`, which removes one operator with its objects. Jobs that are under way train on
// without it, results stay where they are, and a later install takes up what it finds. No namespace is deleted, because
// everything in it would go too; and the definition of FineTuneJobs stays as long as there are any.

import { labels, managerName, operatorKeyName } from '@thaw/common/cluster/names.ts';
import { reachOf } from '@thaw/common/cluster/operator-reach.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { Command } from 'commander';
import { resource } from '../../cluster/cluster-job.ts';
import { createKubectl, type Kubectl } from '../../cluster/kubectl.ts';
import { writeText } from '../../view/write-text.ts';
import type { World } from '../../world.ts';
import {
  type ClusterObject,
  type ClusterRoleBinding,
  type ManifestOptions,
  objectsThere,
  readManifests,
  removeObjects,
} from './manifests.ts';
import { isOperator, namespaceOf, type OperatorDeployment, operatorsThere, servesAll } from './operators.ts';
import { servedBy, serving, withdrawn } from './served-list.ts';

interface UninstallOptions extends ManifestOptions {
  readonly jobs: boolean;
}

const whichClaims = `kubectl get pvc -A -l ${labels.partOf}=thaw lists them`;

export function uninstallCommand(world: World): Command {
  return new Command('uninstall')
    .description('take the operator away; jobs and their results stay')
    .option('--overlay <folder>', 'the one that was installed')
    .option('--jobs', 'end and remove every FineTuneJob that it serves too; results stay', false)
    .option('-n, --namespace <name>', 'the one that it was installed in')
    .option('--context <name>', 'context of kubectl (default: the current one)')
    .action((options: UninstallOptions) => uninstall(world, options));
}

async function uninstall(world: World, options: UninstallOptions): Promise<void> {
  const kubectl = createKubectl(world, { context: options.context });
  const { ofCluster, ofOperator } = await readManifests(world, kubectl, options);
  const say = (text: string): void => void writeText(world.stdout, `${text}\n`);
  if (ofOperator.length === 0) {
    await removeDefinition(kubectl, ofCluster, options);
    return say(
      `the cluster does not know FineTuneJobs any more; results stay in their PersistentVolumeClaims\n${whichClaims}`,
    );
  }
  const named = [...ofOperator, ...ofOperator.flatMap(earlierName)];
  const going = (await objectsThere(kubectl, named)).filter((object) => isOwn(object, ofOperator));
  const operators = going.filter(isOperator);
  const served = servedBy(going, ofOperator);
  const others = ofCluster.length === 0 ? [] : await operatorsBeside(kubectl, operators);
  const kinds = await knownKinds(kubectl);
  // Jobs are removed first, because the operator ends them in order.
  if (options.jobs && kinds.length > 0)
    await removeJobs(kubectl, kinds, { own: serving(ofOperator, served).filter(isOperator), others });
  const isLast = options.jobs && others.length === 0;
  const own = [...going, ...withdrawn(ofOperator, served, null), ...operators.map(leaseOf)];
  const all = [...own, ...(isLast ? await objectsThere(kubectl, ofCluster) : [])];
  // Jobs that stay need the key: with it the next operator goes on without starting their pods again.
  await removeObjects(kubectl, [...all, ...(options.jobs ? ofOperator.filter(isOperator).map(keyOf) : [])]);
  if (all.length === 0) return say('there is no operator to take away');
  const left = options.jobs || kinds.length === 0 || ofCluster.length === 0 ? [] : await jobsThere(kubectl);
  const jobs = left.length === 0 ? '' : `, and ${plural(left.length, 'FineTuneJob')}`;
  say(`the operator is gone; results stay in their PersistentVolumeClaims${jobs}\n${whichClaims}`);
}

/** The name that the operator's binding had in Thaw 0.1.0, where it was the same for every operator. */
function earlierName(object: ClusterObject): readonly ClusterObject[] {
  if (object.kind !== 'ClusterRoleBinding' || !object.metadata.name.startsWith(`${managerName}-`)) return [];
  return [{ ...object, metadata: { ...object.metadata, name: managerName } }];
}

/**
 * The lease that the working operator holds. Left behind, it would keep the next operator from its work for half a
 * minute.
 */
function leaseOf(operator: OperatorDeployment): ClusterObject {
  const metadata = { name: managerName, namespace: namespaceOf(operator) };
  return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
}

function keyOf(operator: OperatorDeployment): ClusterObject {
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: operatorKeyName, namespace: namespaceOf(operator) } };
}

/** Whether an object belongs to this operator: a binding of the same name may be that of an operator elsewhere. */
function isOwn(object: ClusterObject, ofOperator: readonly ClusterObject[]): boolean {
  if (object.kind !== 'ClusterRoleBinding') return true;
  const places = new Set(ofOperator.map(({ metadata }) => metadata.namespace));
  return ((object as ClusterRoleBinding).subjects ?? []).every(({ namespace }) => places.has(namespace));
}

async function operatorsBeside(
  kubectl: Kubectl,
  own: readonly OperatorDeployment[],
): Promise<readonly OperatorDeployment[]> {
  const places = own.map(namespaceOf);
  return (await operatorsThere(kubectl)).filter((operator) => !places.includes(namespaceOf(operator)));
}

/** Thaw's kinds that the cluster knows. Sweeps come first, because one that is there makes its jobs again. */
async function knownKinds(kubectl: Kubectl): Promise<readonly string[]> {
  const known = await kubectl.run(['api-resources', '--api-group=thaw.dev', '--output=name']);
  const kinds = known.split('\n').filter((line) => line.trim() !== '');
  return kinds.toSorted((a, b) => Number(a === resource) - Number(b === resource));
}

/** Deletes the jobs and sweeps that this operator serves. Those in namespaces with an operator of their own stay. */
async function removeJobs(
  kubectl: Kubectl,
  kinds: readonly string[],
  { own, others }: Readonly<Record<'own' | 'others', readonly OperatorDeployment[]>>,
): Promise<void> {
  const removeIn = (...place: readonly string[]): Promise<string> =>
    kubectl.run(['delete', kinds.join(), '--all', ...place, '--wait=true']);
  const served = new Set(others.flatMap((other) => reachOf(other) ?? namespaceOf(other)));
  if (!own.some(servesAll)) {
    const listed = own.flatMap((operator) => reachOf(operator) ?? []);
    for (const place of listed) if (!served.has(place)) await removeIn(`--namespace=${place}`);
    return;
  }
  if (served.size === 0) return void (await removeIn('--all-namespaces'));
  const places = new Set((await jobsThere(kubectl)).map(namespaceOf));
  for (const place of places) if (!served.has(place)) await removeIn(`--namespace=${place}`);
}

/** Deletes the definition of FineTuneJobs. Throws ClusterFailed as long as anybody needs it. */
async function removeDefinition(
  kubectl: Kubectl,
  ofCluster: readonly ClusterObject[],
  { jobs }: Pick<UninstallOptions, 'jobs'>,
): Promise<void> {
  const [operator] = await operatorsThere(kubectl);
  if (operator) {
    const found = `an operator in ${namespaceOf(operator)} needs to know what a FineTuneJob is`;
    throw new ThawError('ClusterFailed', `${found}; expected none, so take it away first`);
  }
  const left = (await knownKinds(kubectl)).length > 0 ? await jobsThere(kubectl) : [];
  if (left.length > 0 && !jobs) {
    const found = `${plural(left.length, 'FineTuneJob')} would go with the definition`;
    throw new ThawError('ClusterFailed', `${found}; --jobs says that they may`);
  }
  await removeObjects(kubectl, ofCluster);
}

async function jobsThere(kubectl: Kubectl): Promise<readonly ClusterObject[]> {
  const text = await kubectl.run(['get', resource, '--all-namespaces', '--output=json']);
  return (JSON.parse(text) as { readonly items: readonly ClusterObject[] }).items;
}
