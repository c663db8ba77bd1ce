// Waits for a Deployment's rollout, like `kubectl rollout status`, and reports why the new pods are not ready. Pods of
// earlier revisions keep running meanwhile, and their problems are not reported.

import { setTimeout as delay } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { deploymentFacts, podFacts } from '@thaw/operator/core/pod-facts.ts';
import type { Deployment, Pod } from '@thaw/operator/objects/kubernetes.ts';
import { type Kubectl, listObjects } from '../../cluster/kubectl.ts';

interface RollingDeployment extends Deployment {
  readonly metadata: Deployment['metadata'] & { readonly generation: number };
  readonly spec: Deployment['spec'] & {
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
  };
  readonly status?: Deployment['status'] & {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
  };
}

interface ReplicaSet {
  readonly metadata: Pick<Deployment['metadata'], 'labels' | 'annotations'>;
}

export interface RolloutOptions {
  readonly name: string;
  readonly namespace: string;
  /** Called whenever the reason why the Deployment is not ready changes. */
  readonly waiting: (why: string) => void;
}

const pollMilliseconds = 1000;
/** Rollout timeout, long enough to pull an image over a slow connection. */
const readyMilliseconds = 300_000;
const revision = 'deployment.kubernetes.io/revision';
const templateHash = 'pod-template-hash';

/** Waits until the rollout is complete. On timeout, throws ClusterFailed with the pods' problem. */
export async function untilRolledOut(kubectl: Kubectl, { name, namespace, waiting }: RolloutOptions): Promise<void> {
  const until = performance.now() + readyMilliseconds;
  let reported = '';
  for (;;) {
    const text = await kubectl.run(['get', 'deployment', name, `--namespace=${namespace}`, '--output=json']);
    const deployment = JSON.parse(text) as RollingDeployment;
    if (isRolledOut(deployment)) return;
    const why = (await problemOf(kubectl, deployment)) ?? 'its pod is starting';
    if (why !== reported) waiting(why);
    reported = why;
    if (performance.now() > until) {
      const minutes = readyMilliseconds / 60_000;
      const before = deployment.status?.availableReplicas ? '; the previous version is still running' : '';
      const found = `${name} in ${namespace} is not ready after ${minutes} minutes; ${why}${before}`;
      throw new ThawError('ClusterFailed', found);
    }
    await delay(pollMilliseconds);
  }
}

function isRolledOut({ metadata, spec, status = {} }: RollingDeployment): boolean {
  const { observedGeneration = 0, replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status;
  const isObserved = observedGeneration >= metadata.generation;
  // Available pods may belong to an earlier revision until all replicas are updated.
  return (
    isObserved &&
    updatedReplicas >= (spec.replicas ?? 1) &&
    replicas <= updatedReplicas &&
    availableReplicas >= replicas
  );
}

async function problemOf(kubectl: Kubectl, deployment: RollingDeployment): Promise<string | null> {
  const { metadata, spec, status } = deployment;
  if ((status?.observedGeneration ?? 0) < metadata.generation) return null;
  const { refusal } = deploymentFacts(deployment);
  if (refusal) return `${refusal.reason}: ${refusal.message}`;
  const labels = Object.entries(spec.selector.matchLabels).map(([key, value]) => `${key}=${value}`);
  const listed = <T>(kind: string, selector: readonly string[]) =>
    listObjects<T>(kubectl, kind, `--namespace=${metadata.namespace}`, `--selector=${selector}`);
  const replicaSets = await listed<ReplicaSet>('replicasets', labels);
  const newest = replicaSets.find((set) => set.metadata.annotations?.[revision] === metadata.annotations?.[revision]);
  const hash = newest?.metadata.labels?.[templateHash];
  if (hash === undefined) return null;
  const pods = await listed<Pod>('pods', [...labels, `${templateHash}=${hash}`]);
  const [problem] = pods.flatMap((pod) => podFacts(pod).problem ?? []);
  return problem ? `${problem.reason}: ${problem.message}` : null;
}
