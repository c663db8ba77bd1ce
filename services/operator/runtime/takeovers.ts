// Takes over jobs with foreign credentials, which come from another operator or a deleted master key.
// Annotations on a job's Deployments record its owner, so that two operators that accidentally serve the same
// namespace do not fight over it.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, labels } from '@thaw/cluster/names.ts';
import type { KubernetesApi } from '../adapters/kubernetes-api.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { takeoverPolicy } from '../objects/policies.ts';

export interface Takeovers {
  /** Whether the job's Secret was created without this operator's master key, or another operator has claimed it. */
  isForeign(job: FineTuneJob): boolean;
  /** Whether another operator has taken the job from this one, and still seems to work on it. */
  isLost(job: FineTuneJob): boolean;
  /** Announces the takeover to other operators. */
  begin(job: FineTuneJob): Promise<void>;
  /** Records that the job's Secret now derives from this operator's master key. */
  finish(job: FineTuneJob): Promise<void>;
  /** Drops the ownership record of the job with this `namespace/name`. */
  forget(key: string): void;
}

export interface TakeoverOptions {
  readonly api: KubernetesApi;
  /** Fingerprint of this operator's master key. */
  readonly fingerprint: string;
  readonly ownNamespace: string;
  readonly deploymentsOf: (job: FineTuneJob) => readonly Deployment[];
  /** Called with the updated Deployment that the API server returns. */
  readonly written: (deployment: Deployment) => void;
  readonly monotonic: () => number;
}

/** How long a lost job must stay unchanged before the operator that took it counts as gone. */
const quietMilliseconds = 300_000;

export function takeovers(options: TakeoverOptions): Takeovers {
  const { api, fingerprint, ownNamespace, deploymentsOf, written, monotonic } = options;
  /** The jobs that this operator has owned, with each one's resourceVersion and when it was first seen. */
  const ownedJobs = new Map<string, { readonly version: string; readonly since: number }>();
  const hasForeignKey = ({ metadata }: Deployment): boolean => metadata.annotations?.[annotations.key] !== fingerprint;
  const coordinatorOf = (job: FineTuneJob): Deployment | undefined =>
    deploymentsOf(job).find(({ metadata }) => metadata.labels?.[labels.role] === 'coordinator');
  const holderOf = (job: FineTuneJob): string | undefined => {
    const marks = coordinatorOf(job)?.metadata.annotations;
    return marks?.[annotations.takenBy] ?? marks?.[annotations.key];
  };
  const mark = async ({ metadata: { namespace, name } }: Deployment, annotation: string): Promise<void> => {
    const change = { metadata: { annotations: { [annotation]: fingerprint } } };
    written(await api.patch<Deployment>(pathOf('Deployment', namespace, name), change));
  };
  return {
    isForeign: (job) => deploymentsOf(job).some(hasForeignKey) || (holderOf(job) ?? fingerprint) !== fingerprint,
    isLost(job) {
      const { namespace, name, resourceVersion: version } = job.metadata;
      const [key, holder] = [`${namespace}/${name}`, holderOf(job)];
      if (holder === undefined) ownedJobs.delete(key);
      const known = ownedJobs.get(key);
      if (holder !== fingerprint && !known) return false;
      if (holder === fingerprint || known?.version !== version) ownedJobs.set(key, { version, since: monotonic() });
      else if (monotonic() - known.since >= quietMilliseconds) ownedJobs.delete(key);
      return holder !== fingerprint && ownedJobs.has(key);
    },
    async begin(job) {
      const coordinator = coordinatorOf(job);
      if (coordinator && holderOf(job) !== fingerprint) await mark(coordinator, annotations.takenBy);
    },
    async finish(job) {
      await api.create(takeoverPolicy(job, ownNamespace));
      for (const deployment of deploymentsOf(job).filter(hasForeignKey)) await mark(deployment, annotations.key);
    },
    forget: (key) => void ownedJobs.delete(key),
  };
}
