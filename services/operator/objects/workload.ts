// Builds a job's Kueue Workload: its pod sets, its queue, and the conditions that Kueue expects from a job controller.
// Extra Workloads, called additions, request more trainers. Two more cover the time before the trainers start.

import { type FineTuneJob, priorityClassOf, queueOf } from '@thaw/cluster/fine-tune-job.ts';
import { baseName, kueueLabels, labels, managerName, type PodRole } from '@thaw/cluster/names.ts';
import { brokerObjects } from './broker.ts';
import { coordinatorObjects } from './coordinator.ts';
import { gpuModelTemplate } from './gpu-nodes.ts';
import type { Deployment, KubernetesObject, ObjectCondition, PodTemplate } from './kubernetes.ts';
import { overlaid } from './overlay.ts';
import { ownerOf } from './owned.ts';
import { type PreprocessorNeeds, preprocessorDeployment } from './preprocessors.ts';
import type { Settings } from './settings.ts';
import { trainerObjects } from './trainers.ts';

export const kueueVersion = 'kueue.x-k8s.io/v1beta2';

export interface Workload extends KubernetesObject {
  readonly spec: {
    readonly queueName?: string;
    readonly podSets: readonly PodSet[];
    readonly priorityClassRef?: { readonly group: string; readonly kind: string; readonly name: string };
    readonly priority?: number;
    readonly active?: boolean;
  };
  readonly status?: {
    readonly conditions?: readonly ObjectCondition[];
    readonly admission?: { readonly podSetAssignments: readonly PodSetAssignment[] };
    readonly admissionChecks?: readonly AdmissionCheck[];
    /** Pods whose quota is no longer needed. The counts cannot decrease while the Workload holds quota. */
    readonly reclaimablePods?: readonly { readonly name: string; readonly count: number }[];
  };
}

export interface PodSet {
  /** Role of the pods. */
  readonly name: string;
  readonly count: number;
  /** Lets Kueue admit fewer pods than `count`. */
  readonly minCount?: number;
  readonly template: PodTemplate;
}

interface PodSetAssignment {
  readonly name: string;
  readonly count?: number;
  /** Names of ResourceFlavors by resource. */
  readonly flavors?: Readonly<Record<string, string>>;
}

interface AdmissionCheck {
  readonly name: string;
  readonly state: string;
  readonly message?: string;
  readonly podSetUpdates?: readonly PodSetUpdate[];
}

/** Fields that an admission check adds to a role's pods to schedule them on the reserved capacity. */
export interface PodSetUpdate {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly nodeSelector?: Readonly<Record<string, string>>;
  readonly tolerations?: readonly unknown[];
}

/** Builds the Workload of a job. `priority`: the value of the job's priority class, if it names one. */
export function workloadOf(job: FineTuneJob, settings: Settings, priority: number | null): Workload {
  const { namespace, uid, name } = job.metadata;
  const priorityClass = priorityClassOf(job);
  return {
    apiVersion: kueueVersion,
    kind: 'Workload',
    metadata: {
      name: baseName(job.metadata),
      namespace,
      labels: { [labels.managedBy]: managerName, [labels.job]: name, [labels.uid]: uid, [kueueLabels.uid]: uid },
      ownerReferences: [ownerOf(job)],
    },
    spec: {
      queueName: queueOf(job) ?? '',
      podSets: podSetsOf(job, settings),
      ...(priorityClass !== null && {
        priorityClassRef: { group: 'kueue.x-k8s.io', kind: 'WorkloadPriorityClass', name: priorityClass },
        priority: priority ?? 0,
      }),
    },
  };
}

function podSetsOf(job: FineTuneJob, settings: Settings): readonly PodSet[] {
  const objects: readonly KubernetesObject[] = [
    ...brokerObjects(job, settings),
    ...coordinatorObjects(job, settings),
    ...trainerObjects(job, settings),
  ];
  return objects
    .filter((object): object is Deployment => object.kind === 'Deployment')
    .map(({ metadata, spec }) => {
      const role = metadata.labels?.[labels.role] as PodRole;
      if (role !== 'trainer') return { name: role, count: 1, template: spec.template as PodTemplate };
      const onFlavors = overlaid(spec.template, { spec: { nodeSelector: job.status?.gpuModel?.flavorLabels ?? {} } });
      const template = overlaid(onFlavors, gpuModelTemplate(job, spec.template) ?? {}) as PodTemplate;
      return { name: role, count: job.spec.trainers.replicas, template };
    });
}

/** The Workloads of a job that may have preprocessing pods, by the suffixes of their names. */
export type EarlyKind = 'prepare' | 'preprocess';

export function earlyName({ metadata }: FineTuneJob, kind: EarlyKind): string {
  return `${baseName(metadata)}-${kind}`;
}

/** Builds the Workload for the broker and the coordinator alone, from the job's main Workload. */
export function preparationOf(job: FineTuneJob, main: Workload): Workload {
  const podSets = main.spec.podSets.filter(({ name }) => name !== 'trainer');
  return { ...main, metadata: { ...main.metadata, name: earlyName(job, 'prepare') }, spec: { ...main.spec, podSets } };
}

interface PreprocessingRequest {
  readonly name: string;
  readonly settings: Settings;
  readonly wanted: PreprocessorNeeds & { readonly podsWanted: number };
}

/**
 * Builds a Workload for preprocessing pods. Any number of them is useful, so Kueue may admit a part. As with trainers, it
 * omits the estimated disk request: Kueue admits no resource that the queue does not cover, and few queues cover disks.
 */
export function preprocessingOf(
  job: FineTuneJob,
  main: Workload,
  { name, settings, wanted }: PreprocessingRequest,
): Workload {
  const template = preprocessorDeployment(job, settings, { ...wanted, scratchBytes: null }).spec
    .template as PodTemplate;
  const count = wanted.podsWanted;
  const podSets = [{ name: 'preprocessor', count, ...(count > 1 && { minCount: 1 }), template }];
  return { ...main, metadata: { ...main.metadata, name }, spec: { ...main.spec, podSets } };
}

/** Restricts a role to nodes with these labels, which makes Kueue assign the flavors that have them. */
export function pinned(workload: Workload, role: PodRole, nodeLabels: Addition['nodeLabels']): Workload {
  const podSets = workload.spec.podSets.map((podSet) => {
    if (podSet.name !== role) return podSet;
    const { template } = podSet;
    const spec = { ...template.spec, nodeSelector: { ...template.spec.nodeSelector, ...nodeLabels } };
    return { ...podSet, template: { ...template, spec } };
  });
  return { ...workload, spec: { ...workload.spec, podSets } };
}

export interface Addition {
  readonly name: string;
  readonly trainers: number;
  /** Node labels of the trainers' current flavors, which make Kueue assign the same flavors again. */
  readonly nodeLabels: Readonly<Record<string, string>>;
}

/**
 * Builds a Workload for more trainers. It has the same priority as the job's first Workload, so it cannot preempt it.
 */
export function additionTo(first: Workload, { name, trainers, nodeLabels }: Addition): Workload {
  const { namespace, labels: current = {}, ownerReferences = [] } = first.metadata;
  const { queueName = '', priorityClassRef, priority } = first.spec;
  const podSets = trainerSets(pinned(first, 'trainer', nodeLabels)).map(({ name: role, template }) => {
    return { name: role, count: trainers, template };
  });
  return {
    apiVersion: kueueVersion,
    kind: 'Workload',
    metadata: { name, namespace, labels: current, ownerReferences },
    spec: {
      queueName,
      podSets,
      ...(priorityClassRef && { priorityClassRef }),
      ...(priority !== undefined && { priority }),
    },
  };
}

function trainerSets({ spec }: Workload): readonly PodSet[] {
  return spec.podSets.filter(({ name }) => name === 'trainer');
}

/** Releases the quota of all but the given number of trainers. */
export function shrunk(workload: Workload, trainers: number): Workload {
  const reclaimablePods = trainerSets(workload).map(({ name, count }) => ({ name, count: count - trainers }));
  return { ...workload, status: { ...workload.status, reclaimablePods } };
}

/** Reports that the job's pods run. Kueue may evict jobs that do not start in time. */
export function started(workload: Workload, now: Date): Workload {
  return withConditions(workload, now, [condition('PodsReady', true, 'Started', 'the required pods are running')]);
}

/** Reports that a started job is waiting for pods, which starts Kueue's `recoveryTimeout`. */
export function stalled(workload: Workload, now: Date): Workload {
  return withConditions(workload, now, [
    condition('PodsReady', false, 'WaitForRecovery', 'the job is waiting for pods'),
  ]);
}

export function finished(workload: Workload, now: Date, end: { isComplete: boolean; message: string }): Workload {
  return withConditions(workload, now, [
    condition('Finished', true, end.isComplete ? 'Succeeded' : 'Failed', end.message),
  ]);
}

/** Reasons of an eviction after which a job returns to the queue at once; for the others Kueue decides when. */
const requeueReasons = ['Preempted', 'NodeFailures'];

/** Releases the quota of an evicted job, once its pods are gone. */
export function withQuotaReleased(workload: Workload, now: Date): Workload {
  const evicted = workload.status?.conditions?.find(({ type }) => type === 'Evicted');
  const { reason = 'Pending', message = '' } = evicted ?? {};
  const { admission: _given, reclaimablePods: _spare, ...status } = workload.status ?? {};
  return withConditions({ ...workload, status }, now, [
    condition('Requeued', requeueReasons.includes(reason), reason, message),
    condition('QuotaReserved', false, 'Pending', message),
    condition('Admitted', false, 'NoReservation', 'The workload has no reservation'),
    condition('PodsReady', false, 'WaitForStart', 'the job has no pods'),
  ]);
}

function condition(type: string, isTrue: boolean, reason: string, message: string): ObjectCondition {
  return { type, status: isTrue ? 'True' : 'False', reason, message };
}

function withConditions(workload: Workload, now: Date, updates: readonly ObjectCondition[]): Workload {
  const before = workload.status?.conditions ?? [];
  const dated = updates.map((one) => {
    const current = before.find(({ type }) => type === one.type);
    const isSame = current?.status === one.status && current.lastTransitionTime !== undefined;
    return { ...one, lastTransitionTime: isSame ? current.lastTransitionTime : now.toISOString() };
  });
  const others = before.filter(({ type }) => !updates.some((one) => one.type === type));
  return { ...workload, status: { ...workload.status, conditions: [...others, ...dated] } };
}
