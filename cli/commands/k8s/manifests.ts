// Renders Thaw's Kubernetes objects with kustomize, from the base folder or an overlay, and separates the shared
// cluster-wide objects from those of one operator.

import { readFile, realpath, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { managerName } from '@thaw/cluster/names.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { withTemporaryFolder } from '@thaw/common/system/write-file.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { parse, parseAllDocuments } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import type { Kubectl } from '../../cluster/kubectl.ts';

export interface ManifestOptions {
  /** The overlay folder, as typed. */
  readonly overlay?: string;
  /** Overrides the overlay's namespace. */
  readonly namespace?: string;
  readonly context?: string;
}

export interface ClusterObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
}

export interface ClusterRoleBinding extends ClusterObject {
  readonly subjects?: readonly { readonly namespace?: string }[];
}

export interface Manifests {
  /** Objects shared by all operators: the CRDs and roles. Empty if the overlay has none. */
  readonly ofCluster: readonly ClusterObject[];
  /** The objects of one operator. */
  readonly ofOperator: readonly ClusterObject[];
  /** The operator's namespaces. Once created, they may also contain other workloads. */
  readonly namespaces: readonly ClusterObject[];
}

const folderOf = (...names: readonly string[]): string => path.join(repositoryRoot, 'deploy', 'k8s', ...names);

/** Folder of the cluster-wide objects, which an administrator installs once. */
export const clusterFolder = folderOf('cluster');
/** Folder of the overlay that `thaw k8s images push` writes. */
export const registryFolder = folderOf('overlays', 'registry');

/** Folder of the overlay for images that are already on the nodes. */
export const loadedFolder = folderOf('overlays', 'dev');

const namespaceDefault = 'thaw-system';

/** Renders the objects. Throws SourceNotFound, or kustomize's error for an invalid overlay. */
export async function readManifests(world: World, kubectl: Kubectl, options: ManifestOptions): Promise<Manifests> {
  const folder = await chosenFolder(world, options.overlay);
  const objects = (await inNamespace(folder, options.namespace, (directory) => objectsOf(kubectl, directory))).map(
    withUniqueBindingName,
  );
  const ids = new Set((await clusterObjects()).map(idOf));
  const isOfCluster = (object: ClusterObject): boolean => ids.has(idOf(object));
  const operatorObjects = objects.filter((object) => !isOfCluster(object) && object.kind !== 'Namespace');
  return {
    ofCluster: objects.filter(isOfCluster),
    ofOperator: operatorObjects,
    namespaces: await namespacesOf(objects),
  };
}

/**
 * Returns the namespaces that the objects need. A team overlay declares none, because its users may lack permission to
 * create them.
 */
async function namespacesOf(objects: readonly ClusterObject[]): Promise<readonly ClusterObject[]> {
  const [template] = objectsIn(await readFile(folderOf('base', 'namespace.yaml'), 'utf8')) as [ClusterObject];
  const names = new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []));
  const given = objects.filter(({ kind }) => kind === 'Namespace');
  for (const { metadata } of given) names.delete(metadata.name);
  return [...given, ...[...names].map((name) => ({ ...template, metadata: { ...template.metadata, name } }))];
}

/** The objects of `clusterFolder`, which are installed without any change. */
export async function clusterObjects(): Promise<readonly ClusterObject[]> {
  const read = async (name: string): Promise<string> => readFile(path.join(clusterFolder, name), 'utf8');
  const { resources } = parse(await read('kustomization.yaml')) as { readonly resources: readonly string[] };
  return (await Promise.all(resources.map(read))).flatMap(objectsIn);
}

/** Returns the live versions of those objects that exist in the cluster. */
export async function getLiveObjects(
  kubectl: Kubectl,
  objects: readonly ClusterObject[],
): Promise<readonly ClusterObject[]> {
  if (objects.length === 0) return [];
  const input = listOf(objects);
  const text = await kubectl.run(['get', '--filename=-', '--ignore-not-found', '--output=json'], { input });
  if (text.trim() === '') return [];
  const found = JSON.parse(text) as ClusterObject & { readonly items?: readonly ClusterObject[] };
  return found.items ?? [found];
}

/** Deletes the objects, ignoring missing ones. */
export async function removeObjects(kubectl: Kubectl, objects: readonly ClusterObject[]): Promise<void> {
  if (objects.length > 0)
    await kubectl.run(['delete', '--ignore-not-found', '--filename=-'], { input: listOf(objects) });
}

/** Serializes objects as a List for kubectl's stdin. */
export function listOf(items: readonly ClusterObject[]): string {
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

async function chosenFolder(world: World, overlay: string | undefined): Promise<string> {
  if (overlay === undefined) {
    if (await hasKustomization(registryFolder)) return registryFolder;
    const base = folderOf('base');
    if (await hasKustomization(base)) return base;
    throw new ThawError(
      'SourceNotFound',
      `found no kustomization.yaml in ${base}; expected a complete checkout of Thaw`,
    );
  }
  const folder = path.resolve(world.cwd, overlay);
  if (await hasKustomization(folder)) return folder;
  throw new ThawError(
    'SourceNotFound',
    `found no kustomization.yaml in ${overlay}; expected an overlay of deploy/k8s/base`,
  );
}

function hasKustomization(folder: string): Promise<boolean> {
  return pathExists(path.join(folder, 'kustomization.yaml'));
}

async function objectsOf(kubectl: Kubectl, folder: string): Promise<readonly ClusterObject[]> {
  return objectsIn(await kubectl.run(['kustomize', folder]));
}

function objectsIn(text: string): readonly ClusterObject[] {
  return parseAllDocuments(text).map((document) => document.toJS() as ClusterObject);
}

function idOf({ kind, metadata }: ClusterObject): string {
  return `${kind}/${metadata.name}`;
}

/**
 * Calls `work` with a kustomization that moves the objects to `namespace`, or with `folder` if no namespace is given.
 */
async function inNamespace<T>(
  folder: string,
  namespace: string | undefined,
  work: (folder: string) => Promise<T>,
): Promise<T> {
  if (namespace === undefined) return work(folder);
  return withTemporaryFolder('k8s', async (temporary) => {
    const wrapper = await realpath(temporary);
    const resources = [path.relative(wrapper, await realpath(folder))];
    const transformers = [JSON.stringify(namespaceTransformer(namespace))];
    // JSON is valid YAML.
    await writeFile(path.join(wrapper, 'kustomization.yaml'), JSON.stringify({ resources, transformers }));
    return work(wrapper);
  });
}

/**
 * A transformer that moves objects to a namespace. A kustomization's `namespace` field would not update the subjects of
 * role bindings.
 */
function namespaceTransformer(namespace: string): object {
  return {
    apiVersion: 'builtin',
    kind: 'NamespaceTransformer',
    metadata: { name: 'namespace', namespace },
    setRoleBindingSubjects: 'allServiceAccounts',
    fieldSpecs: [{ path: 'metadata/name', kind: 'Namespace', create: true }],
  };
}

/**
 * Makes the ClusterRoleBinding's name unique per namespace. With a shared name, installing a second operator would
 * revoke the first one's permissions.
 */
function withUniqueBindingName(object: ClusterObject): ClusterObject {
  const { kind, metadata } = object;
  if (kind !== 'ClusterRoleBinding' || metadata.name !== managerName) return object;
  const [{ namespace = namespaceDefault } = {}] = (object as ClusterRoleBinding).subjects ?? [];
  if (namespace === namespaceDefault) return object;
  return { ...object, metadata: { ...metadata, name: `${managerName}-${namespace}` } };
}
