// Finds a cluster's operators by their Deployments. An operator manages all namespaces, a list of them, or only its
// own.

import { managerName } from '@thaw/cluster/names.ts';
import { nameLabel, watchedNamespacesOf } from '@thaw/cluster/watched-namespaces.ts';
import { type Kubectl, listObjects } from '../../cluster/kubectl.ts';
import type { ClusterObject } from './manifests.ts';

interface Container {
  readonly image: string;
  readonly env?: readonly { readonly name: string; readonly value?: string }[];
}

export interface OperatorDeployment extends ClusterObject {
  readonly spec: { readonly template: { readonly spec: { readonly containers: readonly Container[] } } };
}

export function isOperator(object: ClusterObject): object is OperatorDeployment {
  return object.kind === 'Deployment' && object.metadata.labels?.[nameLabel] === managerName;
}

export function namespaceOf({ metadata }: ClusterObject): string {
  return metadata.namespace ?? 'default';
}

export function servesAll(operator: OperatorDeployment): boolean {
  return watchedNamespacesOf(operator) === null;
}

/** Lists the operators in all namespaces. */
export async function listOperators(kubectl: Kubectl): Promise<readonly OperatorDeployment[]> {
  const selector = `--selector=${nameLabel}=${managerName}`;
  return listObjects(kubectl, 'deployments', '--all-namespaces', selector);
}
