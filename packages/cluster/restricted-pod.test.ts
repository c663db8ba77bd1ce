import assert from 'node:assert/strict';
import { it } from 'node:test';
import { restrictedContainer, restrictedPod, workspaceAffinity, workspaceLabel } from './restricted-pod.ts';

it('a pod prefers to be scheduled on a node where its PVC is already in use', () => {
  const terms = workspaceAffinity('results').podAffinity.preferredDuringSchedulingIgnoredDuringExecution;
  assert.deepEqual(
    terms.map(({ weight, podAffinityTerm }) => [weight, podAffinityTerm.labelSelector.matchLabels]),
    [[100, { 'thaw.dev/workspace': 'results' }]],
  );
  for (const { podAffinityTerm } of terms) assert.equal(podAffinityTerm.topologyKey, 'kubernetes.io/hostname');
});

it('a long PVC name is truncated to a valid label value', () => {
  assert.deepEqual(workspaceLabel('a'.repeat(253)), { 'thaw.dev/workspace': 'a'.repeat(63) });
  assert.deepEqual(workspaceLabel(`${'a'.repeat(61)}--b`), { 'thaw.dev/workspace': 'a'.repeat(61) });
});

it('the pod security context meets the restricted Pod Security Standard, with or without a fixed UID', () => {
  const securityContext = {
    runAsNonRoot: true,
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const pod = { automountServiceAccountToken: false, enableServiceLinks: false, securityContext };
  assert.deepEqual(restrictedPod('cluster'), pod);
  const user = { runAsUser: 65_532, runAsGroup: 65_532, fsGroup: 65_532 };
  assert.deepEqual(restrictedPod('thaw'), { ...pod, securityContext: { ...securityContext, ...user } });
  assert.deepEqual(restrictedContainer.securityContext, {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  });
});
