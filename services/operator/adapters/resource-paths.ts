// Paths on the API server of each kind that the operator reads or writes.

import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { sweepKind } from '@thaw/sweep/schema.ts';
import { kueueVersion } from '../objects/workload.ts';

const kueueApi = `apis/${kueueVersion}`;

const resources: Readonly<Record<string, readonly [string, string]>> = {
  [jobKind]: [`apis/${apiVersion}`, 'finetunejobs'],
  [sweepKind]: [`apis/${apiVersion}`, 'finetunesweeps'],
  ConfigMap: ['api/v1', 'configmaps'],
  Event: ['api/v1', 'events'],
  PersistentVolumeClaim: ['api/v1', 'persistentvolumeclaims'],
  Pod: ['api/v1', 'pods'],
  Secret: ['api/v1', 'secrets'],
  Service: ['api/v1', 'services'],
  Deployment: ['apis/apps/v1', 'deployments'],
  ReplicaSet: ['apis/apps/v1', 'replicasets'],
  NetworkPolicy: ['apis/networking.k8s.io/v1', 'networkpolicies'],
  Lease: ['apis/coordination.k8s.io/v1', 'leases'],
  Workload: [kueueApi, 'workloads'],
  // These kinds are cluster-scoped.
  Node: ['api/v1', 'nodes'],
  ResourceFlavor: [kueueApi, 'resourceflavors'],
  WorkloadPriorityClass: [kueueApi, 'workloadpriorityclasses'],
};

/** Path of a collection, in one namespace or in all (null), or of one object in it. */
export function pathOf(kind: string, namespace: string | null, name?: string): string {
  const resource = resources[kind];
  if (!resource) throw new Error(`unknown resource kind ${kind}`);
  const [group, plural] = resource;
  const inside = namespace === null ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `/${group}${inside}/${plural}${name === undefined ? '' : `/${encodeURIComponent(name)}`}`;
}
