import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import type { Kubectl } from '../../cluster/kubectl.ts';
import { capturedWorld } from '../../testing/captured-world.ts';
import { fakeKubectl } from '../../testing/fake-kubectl.ts';
import { watchScratch } from '../../testing/scratch-folders.ts';
import { getLiveObjects, readManifests, registryFolder, removeObjects } from './manifests.ts';

const world = capturedWorld({ cwd: repositoryRoot, cacheDirectory: '/' });
const base = path.join(repositoryRoot, 'deploy/k8s/base');
const anObject = (kind: string, name: string, namespace?: string) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...(namespace && { namespace }) },
});

it('k8s install separates its manifests into shared cluster objects, operator objects and namespaces', async () => {
  const [namespace, role] = [anObject('Namespace', 'ops'), anObject('ClusterRole', 'thaw-operator')];
  const ofOperator = [
    anObject('ServiceAccount', 'thaw-operator', 'ops'),
    anObject('Role', 'thaw-operator', 'team'),
    { ...anObject('ClusterRoleBinding', 'thaw-operator'), subjects: [{ namespace: 'thaw-system' }] },
  ];
  const { kubectl, calls } = fakeKubectl({
    kustomize: [namespace, role, ...ofOperator].map((one) => JSON.stringify(one)).join('\n---\n'),
  });
  const metadata = { name: 'team', labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } };
  assert.deepEqual(await readManifests(world, kubectl, {}), {
    ofCluster: [role],
    ofOperator,
    namespaces: [namespace, { ...namespace, metadata }],
  });
  assert.deepEqual(calls, [`kustomize ${existsSync(registryFolder) ? registryFolder : base}`]);
});

it("a namespace override applies to a Kustomize overlay's objects and its RoleBinding subjects", async (context) => {
  const left = watchScratch(context);
  const seen: unknown[] = [];
  const run: Kubectl['run'] = async ([, folder = '']) => {
    const { resources, transformers } = parse(await readFile(path.join(folder, 'kustomization.yaml'), 'utf8'));
    const { kind, metadata, setRoleBindingSubjects } = parse(transformers[0]);
    seen.push(path.resolve(folder, resources[0]), kind, metadata.namespace, setRoleBindingSubjects);
    return '';
  };
  await readManifests(world, { run } as Kubectl, { overlay: 'deploy/k8s/base', namespace: 'ops' });
  assert.deepEqual([seen, left()], [[await realpath(base), 'NamespaceTransformer', 'ops', 'allServiceAccounts'], []]);
});

it('getting or deleting an empty list of Kubernetes objects makes no kubectl call', async () => {
  const { kubectl, calls } = fakeKubectl({});
  await removeObjects(kubectl, []);
  assert.deepEqual([await getLiveObjects(kubectl, []), calls], [[], []]);
});
