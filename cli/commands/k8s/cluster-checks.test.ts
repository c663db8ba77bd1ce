import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SettingsData } from '@thaw/operator/objects/settings.ts';
import { aGpuNode, gpuNodes, type NodeType, nodeObject, systemNode } from '@thaw/operator/testing/cloud-nodes.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { fakeKubectl, type KubectlResponses } from '../../testing/fake-kubectl.ts';
import { checkCluster } from './cluster-checks.ts';

const nodes = (...types: NodeType[]) => ({
  'get nodes': { items: [systemNode, ...types].map((type, index) => nodeObject(`node-${index}`, type)) },
});
function gp2(isDefault: boolean) {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': String(isDefault) };
  const items = [{ metadata: { name: 'gp2', annotations }, provisioner: 'kubernetes.io/aws-ebs' }];
  return { 'get storageclasses': { items } };
}
const complete = {
  ...gp2(true),
  ...nodes(gpuNodes.eks),
  'get csidrivers': { items: [{ metadata: { name: 'ebs.csi.aws.com' } }] },
};
const tainted = aGpuNode({}, [{ key: 'sku', value: 'ml', effect: 'NoSchedule' }]);
const smallDisk = nodes(aGpuNode({ 'ephemeral-storage': '9Gi' }));
const denied = new ThawError('AccessDenied', 'forbidden');

const cases: readonly [what: string, cluster: KubectlResponses, findings: RegExp[], settings?: SettingsData][] = [
  ["accepts EKS's GPU nodes", {}, []],
  ["accepts GKE's GPU nodes", nodes(gpuNodes.gke), []],
  ["accepts AKS's GPU nodes", nodes(gpuNodes.aks), []],
  [
    'names all that a new EKS cluster lacks',
    { ...gp2(false), 'get csidrivers': { items: [] }, ...nodes(aGpuNode({ 'nvidia.com/gpu': '0' })) },
    [/jobs.*gp2.*is-default-class=true/, /aws-ebs-csi-driver/, /^note: .*device plugin/],
  ],
  [
    'requires a default class only for Prometheus if jobs have another',
    gp2(false),
    [/^(?!.*jobs).*Prometheus/],
    { storageClass: 'gp2' },
  ],
  ['names a configured class that is missing', {}, [/gp3.*gp2/], { brokerStorageClass: 'gp3' }],
  ['names a taint', nodes(tainted), [/node-1.*sku=ml:NoSchedule/]],
  ['needs only one suitable node', nodes(tainted, gpuNodes.gke), []],
  ['names a small disk', smallDisk, [/9Gi.*10Gi.*requests\.ephemeral-storage/]],
  ['respects trainerDiskMax', smallDisk, [], { trainerDiskMax: '8Gi' }],
  ['names a small node', nodes(aGpuNode(systemNode.allocatable)), [/requests\.cpu/, /requests\.memory/]],
  ['skips objects that the user may not list', { 'get nodes': denied, 'get storageclasses': denied }, []],
  ['reports a request that fails', { 'get nodes': new ThawError('ClusterFailed', 'timeout') }, [/nodes: timeout/]],
];

for (const [what, cluster, findings, settings = {}] of cases) {
  it(`the cluster check ${what}`, async () => {
    assertMatches(await checkCluster(fakeKubectl({ ...complete, ...cluster }).kubectl, settings), findings);
  });
}
