// The patches that keep new trainer pods off faulty nodes. A Deployment restarts all pods when its template changes, but a
// ReplicaSet does not. So the Deployment is paused, and its ReplicaSet's template is changed (ADR 14).

import { annotations } from '@thaw/cluster/names.ts';
import type { FaultyNodes } from '../core/facts.ts';
import type { Deployment } from './kubernetes.ts';

/** The patch of an object's metadata that records the nodes. */
export function faultyNodesMetadata({ avoided, retried }: FaultyNodes): object {
  return {
    annotations: {
      [annotations.avoidedNodes]: avoided.join() || null,
      [annotations.retriedNodes]: retried.join() || null,
    },
  };
}

/**
 * The merge patch for the template of the Deployment's ReplicaSet. A mere preference would lose against the faulty node's
 * other trainers and its cached image.
 */
export function excludingTemplate({ spec }: Deployment, nodes: FaultyNodes): object {
  const own = spec.template?.spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  // A field requirement takes only one value.
  const exclusions = nodes.avoided.map((node) => ({ key: 'metadata.name', operator: 'NotIn', values: [node] }));
  const nodeSelectorTerms = (own?.nodeSelectorTerms ?? [{}]).map((term) => ({
    ...term,
    matchFields: [...(term.matchFields ?? []), ...exclusions],
  }));
  const required = exclusions.length > 0 ? { nodeSelectorTerms } : (own ?? null);
  return {
    metadata: faultyNodesMetadata(nodes),
    spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } },
  };
}
