// A job's NetworkPolicies. They allow the required traffic between the job's pods, the operator's access to the
// coordinator, and anyone's access to metrics, which contain no secrets. mTLS protects clusters that do not enforce
// policies.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { managerName, type PodRole, ports } from '@thaw/cluster/names.ts';
import type { KubernetesObject } from './kubernetes.ts';
import { metaOf, selectorOf } from './owned.ts';
import type { Settings } from './settings.ts';

export function policyObjects(job: FineTuneJob, { namespace }: Settings): readonly KubernetesObject[] {
  const pods = (role: PodRole) => ({ podSelector: { matchLabels: selectorOf(job, role) } });
  const toCoordinator = ingressRule(ports.coordinator, [pods('trainer'), operatorIn(namespace)]);
  return [
    policy(job, 'coordinator', [toCoordinator, ingressRule(ports.metrics)]),
    policy(job, 'broker', [ingressRule(ports.broker, [pods('coordinator'), pods('trainer')])]),
    policy(job, 'trainer', [
      ingressRule(ports.blobs, [pods('trainer'), pods('coordinator')]),
      ingressRule(ports.gradients, [pods('trainer')]),
      ingressRule(ports.metrics),
    ]),
  ];
}

/** Lets preprocessing pods reach the coordinator, and lets nothing reach them. */
export function preprocessorPolicies(job: FineTuneJob): readonly KubernetesObject[] {
  const pods = { podSelector: { matchLabels: selectorOf(job, 'preprocessor') } };
  const base = policy(job, 'coordinator', [ingressRule(ports.coordinator, [pods])]);
  const name = `${base.metadata.name}-for-preprocessor`;
  return [{ ...base, metadata: { ...base.metadata, name } }, policy(job, 'preprocessor', [])];
}

/** Lets an operator reach the coordinator of a job that it takes over, whose own policy may name another namespace. */
export function takeoverPolicy(job: FineTuneJob, namespace: string): KubernetesObject {
  const base = policy(job, 'coordinator', [ingressRule(ports.coordinator, [operatorIn(namespace)])]);
  return { ...base, metadata: { ...base.metadata, name: `${base.metadata.name}-from-${namespace}` } };
}

function policy(
  job: FineTuneJob,
  role: PodRole,
  ingress: readonly unknown[],
): KubernetesObject & { readonly spec: unknown } {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metaOf(job, role),
    spec: { podSelector: { matchLabels: selectorOf(job, role) }, policyTypes: ['Ingress'], ingress },
  };
}

function ingressRule(port: number, from?: readonly unknown[]): unknown {
  return { ports: [{ port }], ...(from && { from }) };
}

function operatorIn(namespace: string): unknown {
  return {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    podSelector: { matchLabels: { 'app.kubernetes.io/name': managerName } },
  };
}
