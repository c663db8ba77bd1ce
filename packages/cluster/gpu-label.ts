// The node label by which a job's trainer pods ask for its GPU model.

import { isFields } from '@thaw/common/text/parsed-fields.ts';
import type { FineTuneJob } from './fine-tune-job.ts';

type Placement = Pick<FineTuneJob['spec']['trainers'], 'nodeSelector' | 'template'>;

/** GKE rejects most node affinities of a pod that selects a compute class. */
export const computeClass = 'cloud.google.com/compute-class';

/** The label that the operator requires of a job's new trainers. Null if it is unknown, or the job selects it itself. */
export function requiredGpuLabel({ spec, status }: FineTuneJob): readonly [key: string, value: string] | null {
  const [label] = Object.entries(status?.gpuModel?.nodeLabels ?? {});
  const selected = selectedKeys(spec.trainers);
  return label && !selected.includes(label[0]) && !selected.includes(computeClass) ? label : null;
}

/** The keys of a role's node selector, including that of its template. */
export function selectedKeys({ nodeSelector, template }: Placement): string[] {
  const inTemplate = isFields(template?.spec) && isFields(template.spec.nodeSelector) ? template.spec.nodeSelector : {};
  return Object.keys({ ...nodeSelector, ...inTemplate });
}
