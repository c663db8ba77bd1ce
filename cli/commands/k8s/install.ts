// The command `thaw k8s install`, which installs the operator and the FineTuneJob CRD. It waits for the rollout and
// reports anything that blocks it. Existing namespaces are never modified.

import { managerName } from '@thaw/cluster/names.ts';
import { watchedNamespacesOf } from '@thaw/cluster/watched-namespaces.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SettingsData } from '@thaw/operator/objects/settings.ts';
import { typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { createKubectl, type Kubectl } from '../../cluster/kubectl.ts';
import { checkCluster } from './cluster-checks.ts';
import {
  namespacesManagedBy,
  obsoleteBindings,
  parseManagedNamespaces,
  restrictToNamespaces,
} from './managed-namespaces.ts';
import {
  type ClusterObject,
  clusterFolder,
  clusterObjects,
  getLiveObjects,
  listOf,
  loadedFolder,
  type ManifestOptions,
  type Manifests,
  readManifests,
  removeObjects,
} from './manifests.ts';
import { isOperator, listOperators, namespaceOf, type OperatorDeployment } from './operators.ts';
import { untilRolledOut } from './rollout.ts';

const fieldManager = 'thaw';
/** Placeholder image names in deploy/k8s/operator. They must be replaced, because Thaw has no published images. */
const placeholders = ['thaw', 'thaw:latest', 'thaw-trainer:latest'];

interface InstallOptions extends ManifestOptions {
  /** The namespaces that the operator manages, comma-separated, or '*' for all. */
  readonly for?: string;
}

export function installCommand(world: World): Command {
  return new Command('install')
    .description('install or upgrade the operator and wait for its rollout')
    .option('--overlay <folder>', 'kustomize overlay (default: the one written by `images push`)')
    .option('-n, --namespace <name>', "namespace of the operator (default: the overlay's)")
    .option(
      '--for <namespaces>',
      "restrict the operator and its permissions to these namespaces: a,b or '*' " +
        '(default: unchanged, or all on first install)',
    )
    .option('--context <name>', 'kubectl context (default: the current context)')
    .action((options: InstallOptions) => install(world, options));
}

async function install(world: World, options: InstallOptions): Promise<void> {
  const kubectl = createKubectl(world, { context: options.context });
  const manifests = await readManifests(world, kubectl, options);
  const { ofCluster, ofOperator: given } = manifests;
  requireImages(world, given);
  const wanted = options.for === undefined ? undefined : parseManagedNamespaces(options.for, given);
  // An upgrade never widens the operator's permissions unless --for requests it.
  const before = namespacesManagedBy(await getLiveObjects(kubectl, given.filter(isOperator)), given);
  const served = wanted === undefined ? before : wanted;
  const operatorObjects = restrictToNamespaces(given, served);
  if (ofCluster.length === 0) await ensureCrd(world, kubectl, options);
  await apply(kubectl, [...(await missingNamespaces(kubectl, manifests)), ...ofCluster, ...operatorObjects]);
  await removeObjects(kubectl, obsoleteBindings(given, before, served));
  const operators = operatorObjects.filter(isOperator);
  for (const { metadata } of operatorObjects.filter(({ kind }) => kind === 'Deployment')) {
    const { name, namespace = 'default' } = metadata;
    const waiting = (why: string): void => void writeText(world.stderr, `${name}: ${why}\n`);
    await untilRolledOut(kubectl, { name, namespace, waiting });
  }
  await warnOfOverlappingOperators(world, kubectl, operators);
  const findings = operators.length > 0 ? await checkCluster(kubectl, settingsIn(given)) : [];
  for (const finding of findings) writeText(world.stderr, `${finding}\n`);
  writeText(world.stdout, installedText(world, operators));
}

/**
 * Warns if two operators would reconcile the same jobs. An operator in the jobs' own namespace causes no conflict,
 * because the other operator yields to it.
 */
async function warnOfOverlappingOperators(
  world: World,
  kubectl: Kubectl,
  [ownOperator]: readonly OperatorDeployment[],
): Promise<void> {
  if (!ownOperator || String(watchedNamespacesOf(ownOperator)) === namespaceOf(ownOperator)) return;
  // A user who cannot list other namespaces cannot install an operator for them either.
  const installed = await listOperators(kubectl).catch(() => []);
  for (const other of installed.filter((one) => namespaceOf(one) !== namespaceOf(ownOperator))) {
    const [ours, theirs, operatorNamespaces] = [
      watchedNamespacesOf(ownOperator),
      watchedNamespacesOf(other),
      [ownOperator, other].map(namespaceOf),
    ];
    const sharedNamespaces = (ours ?? theirs)?.filter(
      (name) => (theirs?.includes(name) ?? true) && !operatorNamespaces.includes(name),
    );
    if (sharedNamespaces?.length === 0) continue;
    const found = `an operator in ${namespaceOf(other)} also manages ${sharedNamespaces?.join(', ') ?? 'all namespaces'}`;
    const remedy = `remove it with \`${world.command} k8s uninstall -n ${namespaceOf(other)}\`; jobs keep training`;
    writeText(world.stderr, `warning: ${found}; ${remedy}\n`);
  }
}

async function apply(kubectl: Kubectl, objects: readonly ClusterObject[]): Promise<void> {
  const args = ['apply', '--server-side', `--field-manager=${fieldManager}`, '--force-conflicts', '--filename=-'];
  await kubectl.run(args, { input: listOf(objects) });
}

/**
 * Returns the namespaces to create. Existing ones keep their labels, because their other workloads may violate the
 * policy that Thaw's own namespace enforces.
 */
async function missingNamespaces(kubectl: Kubectl, { namespaces }: Manifests): Promise<readonly ClusterObject[]> {
  const missing: ClusterObject[] = [];
  for (const namespace of namespaces) {
    const { name } = namespace.metadata;
    const lookup = kubectl.run(['get', 'namespace', name, '--ignore-not-found', '--output=name']);
    // A user who cannot read namespaces cannot create them either.
    const found = await lookup.catch((thrown: unknown) => {
      if (toThawError(thrown).code === 'AccessDenied') return name;
      throw thrown;
    });
    if (found.trim() === '') missing.push(namespace);
  }
  return missing;
}

/** Throws SetupMissing if the manifests still reference placeholder images. */
function requireImages(world: World, objects: readonly ClusterObject[]): void {
  const { command } = world;
  const { image, trainerImage } = settingsIn(objects);
  const named = [...objects.filter(isOperator).map(imageOf), image, trainerImage];
  const placeholder = named.find((name) => name !== undefined && placeholders.includes(name));
  if (placeholder === undefined) return;
  const found = `found no image that the cluster could pull: "${placeholder}" is a placeholder`;
  const expected = `run \`${command} k8s images build\` and \`${command} k8s images push REGISTRY\` first`;
  const loaded = `for images already loaded into the nodes (as with kind), use --overlay ${typedPath(world, loadedFolder)}`;
  throw new ThawError('SetupMissing', `${found}; ${expected}; ${loaded}`);
}

/**
 * Installs the FineTuneJob CRD if it is missing, because the operator exits without it. A user without permission is
 * referred to the cluster administrator.
 */
async function ensureCrd(world: World, kubectl: Kubectl, { context }: ManifestOptions): Promise<void> {
  const known = await kubectl.run(['api-resources', '--api-group=thaw.dev', '--output=name']);
  if (known.trim() !== '') return;
  await apply(kubectl, await clusterObjects()).catch((thrown: unknown) => {
    const error = toThawError(thrown);
    if (error.code !== 'AccessDenied') throw thrown;
    const at = context === undefined ? '' : ` --context ${context}`;
    const command = `${world.command} k8s install --overlay ${typedPath(world, clusterFolder)}${at}`;
    const message = `the FineTuneJob CRD is not installed; ask a cluster administrator to run \`${command}\` once`;
    throw new ThawError('AccessDenied', message, { cause: thrown });
  });
}

function settingsIn(objects: readonly ClusterObject[]): SettingsData {
  const settings = objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === managerName);
  return (settings as { readonly data?: SettingsData } | undefined)?.data ?? {};
}

function imageOf({ spec }: OperatorDeployment): string | undefined {
  return spec.template.spec.containers[0]?.image;
}

function installedText({ command }: World, operators: readonly OperatorDeployment[]): string {
  if (operators.length === 0) {
    return `the FineTuneJob CRD is installed; install an operator with \`${command} k8s install\`\n`;
  }
  const lines = operators.map((operator) => {
    const { name, namespace = 'default' } = operator.metadata;
    const served = watchedNamespacesOf(operator);
    return `${name} runs in ${namespace}, from ${imageOf(operator) ?? 'no image'}${served ? `, for ${served.join(', ')}` : ''}`;
  });
  return [...lines, `next: ${command} run JOB --kube`, ''].join('\n');
}
