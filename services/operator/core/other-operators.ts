// Prevents two operators from managing the same job: an operator inside a namespace takes precedence over one that
// watches it from outside. This applies only to an operator's own namespace; otherwise anyone who can create a
// Deployment could block other teams' jobs.

import { watchedNamespacesOf } from '@thaw/cluster/watched-namespaces.ts';
import type { Deployment } from '../objects/kubernetes.ts';

/** Whether one of `operators` runs in `namespace` and watches it, so that the operator in `ownNamespace` must ignore it. */
export function isLeftToOther(namespace: string, ownNamespace: string, operators: Iterable<Deployment>): boolean {
  if (namespace === ownNamespace) return false;
  return [...operators].some(
    (operator) =>
      operator.metadata.namespace === namespace &&
      operator.spec.replicas !== 0 &&
      (watchedNamespacesOf(operator)?.includes(namespace) ?? true),
  );
}
