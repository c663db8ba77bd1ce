// Keeps two operators from carrying out the same job: a team's own operator goes before one that serves the team's
// namespace from elsewhere. An operator speaks for the namespace that it runs in alone, or whoever may make a Deployment
// somewhere could keep the jobs of others from starting.

import { reachOf } from '@thaw/common/cluster/operator-reach.ts';
import type { Deployment } from '../objects/kubernetes.ts';

/** Whether the operator in `own` leaves a namespace to one of `operators`. */
export function isLeftToOther(namespace: string, own: string, operators: Iterable<Deployment>): boolean {
  if (namespace === own) return false;
  return [...operators].some(
    (operator) =>
      operator.metadata.namespace === namespace &&
      operator.spec.replicas !== 0 &&
      (reachOf(operator)?.includes(namespace) ?? true),
  );
}
