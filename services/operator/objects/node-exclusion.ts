// The patches that keep new trainer pods off faulty nodes and other GPU models. A Deployment restarts all pods when its
// template changes, but a ReplicaSet does not. So the Deployment is paused, and its ReplicaSet's template is changed (ADR 14).

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { requiredGpuLabel } from '@thaw/cluster/gpu-label.ts';
import { annotations } from '@thaw/cluster/names.ts';
import type { FaultyNodes } from '../core/facts.ts';
import { gpuModelTemplate } from './gpu-nodes.ts';
import type { Deployment, PodTemplate } from './kubernetes.ts';
import { overlaid } from './overlay.ts';

/** The patch of an object's metadata that records the nodes, and the GPU model of `job` if it is given. */
export function faultyNodesMetadata({ avoided, retried, engineRefusal }: FaultyNodes, job?: FineTuneJob): object {
  return {
    annotations: {
      [annotations.avoidedNodes]: avoided.join() || null,
      [annotations.retriedNodes]: retried.join() || null,
      [annotations.engineRefusal]: engineRefusal ?? null,
      [annotations.gpuModel]: (job && requiredGpuLabel(job)?.join('=')) ?? null,
    },
  };
}

/**
 * The merge patch for the template of the Deployment's ReplicaSet. A mere preference would lose against the faulty node's
 * other trainers and its cached image.
 */
export function excludingTemplate({ spec }: Deployment, nodes: FaultyNodes, job: FineTuneJob): object {
  const template = overlaid(spec.template, gpuModelTemplate(job, spec.template) ?? {}) as PodTemplate;
  const own = template.spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  // A field requirement takes only one value.
  const exclusions = nodes.avoided.map((node) => ({ key: 'metadata.name', operator: 'NotIn', values: [node] }));
  const nodeSelectorTerms = (own?.nodeSelectorTerms ?? [{}]).map((term) => ({
    ...term,
    matchFields: [...(term.matchFields ?? []), ...exclusions],
  }));
  const required = exclusions.length > 0 ? { nodeSelectorTerms } : (own ?? null);
  return {
    metadata: faultyNodesMetadata(nodes, job),
    spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } },
  };
}
