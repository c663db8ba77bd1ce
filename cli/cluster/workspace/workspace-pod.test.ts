import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { V1Pod } from '@kubernetes/client-node';
import { restrictedContainer, restrictedPod, workspaceAffinity } from '@thaw/cluster/restricted-pod.ts';
import { podOf } from './workspace-pod.ts';

const podFor = (architecture: string | null): V1Pod =>
  podOf('pod', { namespace: 'team', claim: 'results', image: 'thaw', users: 'thaw', architecture });

it('the workspace pod has an affinity to other pods that mount the same workspace volume', () => {
  const { metadata, spec } = podFor('amd64');
  assert.equal(metadata?.labels?.['thaw.dev/workspace'], 'results');
  assert.deepEqual(spec?.affinity, workspaceAffinity('results'));
});

it('the workspace pod gets a node selector for the CPU architecture of its container image', () => {
  assert.deepEqual(podFor('arm64').spec?.nodeSelector, { 'kubernetes.io/arch': 'arm64' });
  assert.equal(podFor(null).spec?.nodeSelector, undefined);
});

it('the workspace pod mounts the PVC at /workspace and has a deadline of one day', () => {
  const { metadata, spec } = podFor(null);
  assert.equal(metadata?.labels?.['thaw.dev/role'], 'workspace');
  assert.deepEqual([spec?.restartPolicy, spec?.activeDeadlineSeconds], ['Never', 86_400]);
  const { name, image, command, volumeMounts = [] } = spec?.containers[0] ?? {};
  assert.deepEqual([name, image, command], ['workspace', 'thaw', ['thaw', 'workspace', 'wait']]);
  const mount = volumeMounts.find(({ mountPath }) => mountPath === '/workspace');
  const volume = spec?.volumes?.find((one) => one.name === mount?.name);
  assert.deepEqual(volume?.persistentVolumeClaim, { claimName: 'results' });
});

it('the workspace pod has the same security context and image pull secrets as job pods', () => {
  const localPath = {
    namespace: 'team',
    claim: 'results',
    image: 'thaw',
    architecture: null,
    imagePullSecrets: ['key'],
  };
  for (const users of ['thaw', 'cluster'] as const) {
    const { spec }: V1Pod = podOf('pod', { ...localPath, users });
    assert.deepEqual(spec, { ...spec, ...restrictedPod(users), imagePullSecrets: [{ name: 'key' }] });
    assert.deepEqual(spec?.containers[0]?.securityContext, restrictedContainer.securityContext);
  }
});
