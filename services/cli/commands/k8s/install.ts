// The command `thaw k8s install`, which installs an operator, and the definition of FineTuneJobs. It waits until the
// operator runs, and says what keeps it from that. A namespace that is there belongs to somebody, and stays as it is.

import { managerName } from '@thaw/common/cluster/names.ts';
import { reachOf } from '@thaw/common/cluster/operator-reach.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SettingsData } from '@thaw/operator/objects/settings.ts';
import { Command } from 'commander';
import { typedPath } from '../../arguments/paths.ts';
import { createKubectl, type Kubectl } from '../../cluster/kubectl.ts';
import { writeText } from '../../view/write-text.ts';
import type { World } from '../../world.ts';
import {
  type ClusterObject,
  clusterFolder,
  clusterObjects,
  listOf,
  loadedFolder,
  type ManifestOptions,
  type Manifests,
  objectsThere,
  readManifests,
  removeObjects,
} from './manifests.ts';
import { isOperator, namespaceOf, type OperatorDeployment, operatorsThere } from './operators.ts';
import { untilRolledOut } from './rollout.ts';
import { servedBy, servedIn, serving, withdrawn } from './served-list.ts';

const fieldManager = 'thaw';
/** Names of images in deploy/k8s/operator that have to be replaced, because nobody publishes images of Thaw. */
const placeholders = ['thaw', 'thaw:latest', 'thaw-trainer:latest'];

interface InstallOptions extends ManifestOptions {
  readonly for?: string;
}

export function installCommand(world: World): Command {
  return new Command('install')
    .description('install or update the operator, and wait until it runs')
    .option('--overlay <folder>', 'a kustomize overlay (default: the one that `images push` has written)')
    .option('-n, --namespace <name>', 'namespace of the operator (default: as the folder says)')
    .option(
      '--for <namespaces>',
      "serve these alone, and have no rights in others: a,b or '*' (default: as before, else all)",
    )
    .option('--context <name>', 'context of kubectl (default: the current one)')
    .action((options: InstallOptions) => install(world, options));
}

async function install(world: World, options: InstallOptions): Promise<void> {
  const kubectl = createKubectl(world, { context: options.context });
  const manifests = await readManifests(world, kubectl, options);
  const { ofCluster, ofOperator: given } = manifests;
  requireImages(world, given);
  const wanted = options.for === undefined ? undefined : servedIn(options.for, given);
  // An update does not widen the rights of an operator that nobody asks to widen them.
  const before = servedBy(await objectsThere(kubectl, given.filter(isOperator)), given);
  const served = wanted === undefined ? before : wanted;
  const ofOperator = serving(given, served);
  if (ofCluster.length === 0) await requireDefinition(world, kubectl, options);
  await apply(kubectl, [...(await missingNamespaces(kubectl, manifests)), ...ofCluster, ...ofOperator]);
  await removeObjects(kubectl, withdrawn(given, before, served));
  const operators = ofOperator.filter(isOperator);
  for (const { metadata } of ofOperator.filter(({ kind }) => kind === 'Deployment')) {
    const { name, namespace = 'default' } = metadata;
    const waiting = (why: string): void => void writeText(world.stderr, `${name}: ${why}\n`);
    await untilRolledOut(kubectl, { name, namespace, waiting });
  }
  await warnOfOthers(world, kubectl, operators);
  writeText(world.stdout, installedText(world, operators));
}

/**
 * Warns of operators that would both carry out the same jobs. Where one runs in the namespace of the jobs, the other
 * gives way by itself.
 */
async function warnOfOthers(world: World, kubectl: Kubectl, [own]: readonly OperatorDeployment[]): Promise<void> {
  if (!own || String(reachOf(own)) === namespaceOf(own)) return;
  // A user who may not look into other namespaces cannot install an operator for them.
  const there = await operatorsThere(kubectl).catch(() => []);
  for (const other of there.filter((one) => namespaceOf(one) !== namespaceOf(own))) {
    const [ours, theirs, places] = [reachOf(own), reachOf(other), [own, other].map(namespaceOf)];
    const both = (ours ?? theirs)?.filter((name) => (theirs?.includes(name) ?? true) && !places.includes(name));
    if (both?.length === 0) continue;
    const found = `an operator in ${namespaceOf(other)} serves ${both?.join(', ') ?? 'all namespaces'}, too`;
    const remedy = `expected one; \`${world.command} k8s uninstall -n ${namespaceOf(other)}\` takes the other one away, and jobs train on`;
    writeText(world.stderr, `warning: ${found}; ${remedy}\n`);
  }
}

async function apply(kubectl: Kubectl, objects: readonly ClusterObject[]): Promise<void> {
  const args = ['apply', '--server-side', `--field-manager=${fieldManager}`, '--force-conflicts', '--filename=-'];
  await kubectl.run(args, { input: listOf(objects) });
}

/**
 * The namespaces to make. Those that are there keep their labels: what else runs in them may not fit what Thaw's own
 * namespace enforces.
 */
async function missingNamespaces(kubectl: Kubectl, { namespaces }: Manifests): Promise<readonly ClusterObject[]> {
  const missing: ClusterObject[] = [];
  for (const namespace of namespaces) {
    const { name } = namespace.metadata;
    const asked = kubectl.run(['get', 'namespace', name, '--ignore-not-found', '--output=name']);
    // A user who may not look at namespaces may not make any either.
    const found = await asked.catch((thrown: unknown) => {
      if (toThawError(thrown).code === 'AccessDenied') return name;
      throw thrown;
    });
    if (found.trim() === '') missing.push(namespace);
  }
  return missing;
}

/** Throws SetupMissing where nodes would look for images that nobody has pushed. */
function requireImages(world: World, objects: readonly ClusterObject[]): void {
  const { command } = world;
  const settings = objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === managerName);
  const { image, trainerImage } = (settings as { readonly data?: SettingsData } | undefined)?.data ?? {};
  const named = [...objects.filter(isOperator).map(imageOf), image, trainerImage];
  const placeholder = named.find((name) => name !== undefined && placeholders.includes(name));
  if (placeholder === undefined) return;
  const found = `found no image that the cluster could pull: "${placeholder}" is a placeholder`;
  const expected = `expected \`${command} k8s images build\` and \`${command} k8s images push REGISTRY\` before this command`;
  const loaded = `with images that were loaded into the nodes, as for kind: --overlay ${typedPath(world, loadedFolder)}`;
  throw new ThawError('SetupMissing', `${found}; ${expected}; ${loaded}`);
}

/**
 * Installs the definition of FineTuneJobs, without which an operator ends at once. A user who may not do that is told
 * who can.
 */
async function requireDefinition(world: World, kubectl: Kubectl, { context }: ManifestOptions): Promise<void> {
  const known = await kubectl.run(['api-resources', '--api-group=thaw.dev', '--output=name']);
  if (known.trim() !== '') return;
  await apply(kubectl, await clusterObjects()).catch((thrown: unknown) => {
    const error = toThawError(thrown);
    if (error.code !== 'AccessDenied') throw thrown;
    const at = context === undefined ? '' : ` --context ${context}`;
    const command = `${world.command} k8s install --overlay ${typedPath(world, clusterFolder)}${at}`;
    const message = `the cluster does not know FineTuneJobs yet; its administrator runs \`${command}\` once`;
    throw new ThawError('AccessDenied', message, { cause: thrown });
  });
}

function imageOf({ spec }: OperatorDeployment): string | undefined {
  return spec.template.spec.containers[0]?.image;
}

function installedText({ command }: World, operators: readonly OperatorDeployment[]): string {
  if (operators.length === 0) {
    return `the cluster knows FineTuneJobs; an operator is installed with \`${command} k8s install\`\n`;
  }
  const lines = operators.map((operator) => {
    const { name, namespace = 'default' } = operator.metadata;
    const served = reachOf(operator);
    return `${name} runs in ${namespace}, from ${imageOf(operator) ?? 'no image'}${served ? `, for ${served.join(', ')}` : ''}`;
  });
  return [...lines, `next: ${command} run JOB --kube`, ''].join('\n');
}
