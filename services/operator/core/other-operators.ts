// Prevents two operators from managing the same job: an operator inside a namespace takes precedence over one that
// watches it from outside. This applies only to an operator's own namespace; otherwise anyone who can create a
// Deployment could block other teams' jobs.

import { watchedNamespacesOf } from '@thaw/common/cluster/watched-namespaces.ts';
import type { Deployment } from '../objects/kubernetes.ts';

/** Whether the operator in `own` leaves a namespace to one of `operators`. */
export function isLeftToOther(namespace: string, own: string, operators: Iterable<Deployment>): boolean {
  if (namespace === own) return false;
  return [...operators].some(
    (operator) =>
      operator.metadata.namespace === namespace &&
      operator.spec.replicas !== 0 &&
      (watchedNamespacesOf(operator)?.includes(namespace) ?? true),
  );
}
