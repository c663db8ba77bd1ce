import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Deployment } from './kubernetes.ts';
import { assignedTemplate, type ResourceFlavor } from './placement.ts';
import type { Workload } from './workload.ts';

it("pods get the node labels and tolerations of their Kueue flavor in addition to the job's own", () => {
  const own = { key: 'own', operator: 'Exists' };
  const spot = { key: 'spot', operator: 'Exists' };
  const annotations = { 'autoscaling.x-k8s.io/consume-provisioning-request': 'digits' };
  const workload = {
    spec: {
      podSets: [
        {
          name: 'trainer',
          count: 2,
          template: { spec: { containers: [], nodeSelector: { disk: 'ssd' }, tolerations: [own] } },
        },
      ],
    },
    status: {
      admissionChecks: [
        {
          name: 'nodes',
          state: 'Ready',
          podSetUpdates: [
            { name: 'trainer', annotations },
            { name: 'broker', labels: { of: 'broker' } },
          ],
        },
      ],
    },
  } as unknown as Workload;
  const flavor = { spec: { nodeLabels: { gpu: 'h100' }, tolerations: [spot] } } as unknown as ResourceFlavor;
  const before = { disk: 'ssd', gpu: 'a100', zone: 'one' };
  const current = { spec: { template: { spec: { containers: [], nodeSelector: before } } } } as unknown as Deployment;
  assert.deepEqual(assignedTemplate(workload, { role: 'trainer', flavors: [flavor], current }), {
    metadata: { labels: {}, annotations },
    spec: { nodeSelector: { zone: null, disk: 'ssd', gpu: 'h100' }, tolerations: [own, spot] },
  });
});
