// Node placement for a job that Kueue has admitted. Merges each role's ResourceFlavors and admission check updates into
// the job's original pod template.

import type { PodRole } from '@thaw/cluster/names.ts';
import type { Deployment, KubernetesObject } from './kubernetes.ts';
import type { PodSetUpdate, Workload } from './workload.ts';

export interface ResourceFlavor extends KubernetesObject {
  readonly spec?: { readonly nodeLabels?: Readonly<Record<string, string>>; readonly tolerations?: readonly unknown[] };
}

/** Names of the ResourceFlavors assigned to the role. */
export function flavorsOf({ status }: Workload, role: PodRole): readonly string[] {
  const assigned = status?.admission?.podSetAssignments.find(({ name }) => name === role);
  return [...new Set(Object.values(assigned?.flavors ?? {}))];
}

export interface Placement {
  readonly role: PodRole;
  readonly flavors: readonly ResourceFlavor[];
  /** The role's existing Deployment. Placement from an earlier admission is removed. */
  readonly current: Deployment | undefined;
}

/** A strategic merge patch of the Deployment's template that places the role's pods. */
export function assignedTemplate(workload: Workload, { role, flavors, current }: Placement): object {
  const { nodeSelector, tolerations = [] } =
    workload.spec.podSets.find(({ name }) => name === role)?.template.spec ?? {};
  const checks = workload.status?.admissionChecks ?? [];
  const updates: readonly Partial<PodSetUpdate>[] = [
    ...flavors.map(({ spec = {} }) => ({ nodeSelector: spec.nodeLabels ?? {}, tolerations: spec.tolerations ?? [] })),
    ...checks.flatMap(({ podSetUpdates = [] }) => podSetUpdates.filter(({ name }) => name === role)),
  ];
  const merged = (part: 'labels' | 'annotations' | 'nodeSelector') =>
    Object.assign({}, ...updates.map((update) => update[part])) as Readonly<Record<string, string>>;
  const wanted = { ...nodeSelector, ...merged('nodeSelector') };
  const staleKeys = Object.keys(current?.spec.template?.spec.nodeSelector ?? {}).filter((key) => !(key in wanted));
  return {
    metadata: { labels: merged('labels'), annotations: merged('annotations') },
    spec: {
      // Null removes a key. A `$patch: replace` directive would be dropped if the map does not exist.
      nodeSelector: { ...Object.fromEntries(staleKeys.map((key) => [key, null])), ...wanted },
      tolerations: [...tolerations, ...updates.flatMap((update) => update.tolerations ?? [])],
    },
  };
}
