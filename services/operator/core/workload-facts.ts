// Reads from a job's Workloads whether Kueue has admitted it and, if not, Kueue's reason.

import { type FineTuneJob, priorityClassOf, queueOf } from '@thaw/cluster/fine-tune-job.ts';
import type { Workload } from '../objects/workload.ts';
import type { AdditionFacts, EarlyWorkloadFacts, Problem, QueueFacts, WorkloadFacts } from './facts.ts';

interface EarlyWorkloads {
  readonly preparation?: Workload | undefined;
  /** Oldest first. */
  readonly preprocessing?: readonly Workload[];
}

/** The job's Kueue state, or null if Kueue does not manage it. `additions` is sorted oldest first. */
export function queueFacts(
  job: FineTuneJob,
  workload: Workload | undefined,
  additions: readonly Workload[] = [],
  { preparation, preprocessing = [] }: EarlyWorkloads = {},
): QueueFacts | null {
  const name = queueOf(job);
  if (name === null && !workload && additions.length + preprocessing.length === 0 && !preparation) return null;
  return {
    name,
    workload: workload ? workloadFacts(job, workload) : null,
    additions: additions.map((addition) => ({
      ...commonFacts(addition),
      isElsewhere: isElsewhere(addition, workload),
    })),
    ...(preparation && { preparation: earlyFacts(job, preparation) }),
    ...(preprocessing.length > 0 && {
      preprocessing: preprocessing.map((one, index) => ({
        ...earlyFacts(job, one),
        isElsewhere: index > 0 && isElsewhere(one, preprocessing[0], 'preprocessor'),
      })),
    }),
  };
}

function earlyFacts(job: FineTuneJob, workload: Workload): EarlyWorkloadFacts {
  const { trainers: _none, ...facts } = commonFacts(workload);
  const requested = (role: string): number => workload.spec.podSets.find(({ name }) => name === role)?.count ?? 0;
  const assignments = workload.status?.admission?.podSetAssignments ?? [];
  const pods = assignments.reduce((sum, { name, count }) => sum + (count ?? requested(name)), 0);
  return { ...facts, matchesSpec: isInQueueOf(job, workload), pods };
}

function isInQueueOf(job: FineTuneJob, { spec }: Workload): boolean {
  return spec.queueName === queueOf(job) && (spec.priorityClassRef?.name ?? null) === priorityClassOf(job);
}

function workloadFacts(job: FineTuneJob, workload: Workload): WorkloadFacts {
  const selector = workload.spec.podSets.find(isTrainerPodSet)?.template.spec.nodeSelector ?? {};
  const allowsOtherGpus = Object.keys(job.status?.gpuModel?.flavorLabels ?? {}).some((key) => !(key in selector));
  return {
    ...commonFacts(workload),
    matchesSpec: isInQueueOf(job, workload) && trainersOf(workload) === job.spec.trainers.replicas && !allowsOtherGpus,
    ...(allowsOtherGpus && { allowsOtherGpus }),
    canGrow: !isAssignedByCheck(workload),
  };
}

function commonFacts(workload: Workload): Omit<AdditionFacts, 'isElsewhere'> {
  const { metadata, spec, status = {} } = workload;
  const admittedCount = status.admission?.podSetAssignments.find(isTrainerPodSet)?.count;
  const retained = trainersOf(workload) - (status.reclaimablePods?.find(isTrainerPodSet)?.count ?? 0);
  return {
    name: metadata.name,
    ...(metadata.creationTimestamp && { createdAt: new Date(metadata.creationTimestamp).getTime() }),
    state: stateOf(workload),
    isActive: spec.active !== false,
    hasStarted: isTrue(workload, 'PodsReady'),
    trainers: Math.min(admittedCount ?? retained, retained),
    problem: problemOf(workload),
  };
}

/** All pods of a role share one pod template, so they can use only the flavors assigned to the first Workload. */
function isElsewhere(addition: Workload, first: Workload | undefined, role = 'trainer'): boolean {
  if (!addition.status?.admission || !first?.status?.admission) return false;
  const [addedFlavors = {}, firstFlavors = {}] = [addition, first].map(
    ({ status }) => status?.admission?.podSetAssignments.find(({ name }) => name === role)?.flavors,
  );
  return (
    Object.entries(addedFlavors).some(([resource, flavor]) => firstFlavors[resource] !== flavor) ||
    isAssignedByCheck(addition, role)
  );
}

/** Whether an admission check adds fields to a role's pods, which ties them to this Workload's capacity. */
function isAssignedByCheck({ status }: Workload, role = 'trainer'): boolean {
  const updates = status?.admissionChecks?.flatMap(({ podSetUpdates = [] }) => podSetUpdates) ?? [];
  return updates.some((update) => update.name === role && Object.keys(update).length > 1);
}

function trainersOf({ spec }: Workload): number {
  return spec.podSets.find(isTrainerPodSet)?.count ?? 0;
}

function isTrainerPodSet({ name }: { readonly name: string }): boolean {
  return name === 'trainer';
}

function stateOf(workload: Workload): WorkloadFacts['state'] {
  if (isTrue(workload, 'Finished')) return 'finished';
  if (!isTrue(workload, 'QuotaReserved')) return 'waiting';
  if (isTrue(workload, 'Evicted')) return 'evicted';
  return isTrue(workload, 'Admitted') ? 'admitted' : 'reserved';
}

function problemOf(workload: Workload): Problem {
  const { queueName } = workload.spec;
  const evicted = isTrue(workload, 'Evicted') ? findCondition(workload, 'Evicted') : undefined;
  const isHeldBack = workload.spec.active === false || isTrue(workload, 'QuotaReserved');
  if (evicted && isHeldBack) return { reason: evicted.reason || 'Evicted', message: evicted.message ?? '' };
  const waits = `waiting in the queue ${queueName}`;
  const pendingCheck = workload.status?.admissionChecks?.find(({ state }) => state !== 'Ready');
  const detail = pendingCheck
    ? `${pendingCheck.name}: ${pendingCheck.message || pendingCheck.state}`
    : findCondition(workload, 'QuotaReserved')?.message;
  return { reason: 'WaitingForQuota', message: detail ? `${waits}: ${detail}` : waits };
}

function findCondition({ status }: Workload, type: string) {
  return status?.conditions?.find((condition) => condition.type === type);
}

function isTrue(workload: Workload, type: string): boolean {
  return findCondition(workload, type)?.status === 'True';
}
