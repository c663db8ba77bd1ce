// The observed state of one job: the FineTuneJob object, its pods and its coordinator's status.

import { conditionOf, type FineTuneJob, type GpuModelStatus } from '@thaw/cluster/fine-tune-job.ts';
import type { PodRole } from '@thaw/cluster/names.ts';
import type { IdleTrainers__Output } from '@thaw/proto/gen/thaw/v1/IdleTrainers.ts';
import type { JobOutlook__Output } from '@thaw/proto/gen/thaw/v1/JobOutlook.ts';
import type { PreprocessingStatus__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingStatus.ts';
import type { RunServing__Output } from '@thaw/proto/gen/thaw/v1/RunServing.ts';
import type { ScaleAdvice__Output } from '@thaw/proto/gen/thaw/v1/ScaleAdvice.ts';
import type { SlowExchange__Output } from '@thaw/proto/gen/thaw/v1/SlowExchange.ts';
import type { TrainerFault__Output } from '@thaw/proto/gen/thaw/v1/TrainerFault.ts';
import type { TrainerNeeds__Output } from '@thaw/proto/gen/thaw/v1/TrainerNeeds.ts';
import type { TrialStanding__Output } from '@thaw/proto/gen/thaw/v1/TrialStanding.ts';

export interface Facts {
  readonly job: FineTuneJob;
  /** The job's existing Deployments, with their replica counts and pod creation failures. */
  readonly deployments: ReadonlyMap<PodRole, DeploymentFacts>;
  /**
   * True if the job's credentials do not derive from this operator's master key, so it cannot reach the coordinator.
   */
  readonly isForeign: boolean;
  readonly pods: readonly PodFacts[];
  /** Terminated or lost pods that the API server still lists, newest first. The operator does not wait for them. */
  readonly gone: readonly GonePod[];
  /** Pods of a deleted job with the same name, which hold the output folder, or else its Deployments that can create some. */
  readonly earlier: readonly string[];
  readonly coordinator: CoordinatorFacts;
  /** The job's Kueue state, or null if Kueue does not manage it. */
  readonly queue: QueueFacts | null;
  readonly refusals?: Refusals;
  /** The GPU model of a ready trainer, while the job's status has none. */
  readonly foundGpuModel?: GpuModelStatus | undefined;
  /** Time at which these facts were read, in Unix milliseconds. */
  readonly now: number;
}

/** The API server's rejections that no object records. */
export interface Refusals {
  /** Why the Deployment of the preprocessing pods could not be created. */
  readonly preprocessor: Problem | null;
  /** Why the dry run of a trainer's pod failed. */
  readonly trainer: Problem | null;
  /** True once that dry run has succeeded. */
  readonly acceptsTrainer?: boolean;
}

export interface DeploymentFacts {
  readonly replicas: number;
  /** Why Kubernetes cannot create the Deployment's pods, such as a quota, or null. */
  readonly refusal: Problem | null;
  /** Present while the Deployment is paused, so that its ReplicaSet can avoid nodes. */
  readonly faultyNodes?: FaultyNodes;
  /** True if new pods require the job's GPU model. */
  readonly requiresGpuModel?: boolean;
}

export interface FaultyNodes {
  readonly avoided: readonly string[];
  /** Nodes that are allowed again, because a trainer found no other. */
  readonly retried: readonly string[];
  /** The coordinator's message, if it has refused a trainer on an avoided node. */
  readonly engineRefusal?: string;
}

export interface PodFacts {
  readonly name: string;
  readonly role: PodRole;
  readonly node?: string;
  readonly replicaSet?: string;
  /** Since when a pod that avoids faulty nodes has found no other, in Unix milliseconds. */
  readonly awaitsOtherNodeSince?: number;
  readonly requiresGpuModel?: boolean;
  readonly isReady: boolean;
  /** Since when the pod is ready, in Unix milliseconds; absent if it is not. */
  readonly readyAt?: number;
  readonly isRunning: boolean;
  readonly isDeleting: boolean;
  readonly restarts: number;
  /** True if the last container exited within minutes, which counts as a consecutive failure. */
  readonly exitedSoonAfterStart: boolean;
  /** True if the pod is unscheduled and may be waiting for the default workspace to be created. */
  readonly awaitsWorkspace: boolean;
  /** What keeps the pod from running, or why its container ended last. */
  readonly problem: Problem | null;
}

export interface GonePod extends Pick<PodFacts, 'name' | 'role' | 'node' | 'replicaSet'> {
  /** When the pod ended, in Unix milliseconds. */
  readonly at: number;
  readonly exitedSoonAfterStart: boolean;
  /** True if the pod exceeded a resource limit, as its replacement would too. */
  readonly isOverLimit: boolean;
  readonly problem: Problem;
}

export interface Problem {
  /** A CamelCase condition reason. */
  readonly reason: string;
  readonly message: string;
}

export interface CoordinatorFacts {
  /** The coordinator's newest status; null before it has sent any. */
  readonly reported: CoordinatorStatus | null;
  /** True while the coordinator responds. */
  readonly isReachable: boolean;
  /** The coordinator's reported reason for not serving the job yet. */
  readonly waitsFor?: Problem;
}

export interface CoordinatorStatus {
  /** The job's phase, as in JobStatus. */
  readonly state: string;
  readonly reason: string;
  readonly message: string;
  readonly trainersReady: number;
  /** Number of trainers that the coordinator wants now; 0 while the job is suspended. */
  readonly trainersWanted: number;
  /** Number of trainers that the job was last scaled to. */
  readonly trainersAsked: number;
  /** Maximum number of trainers that the job can use now. */
  readonly trainersMax: number;
  /** The recommended number of trainers, or null if the current number is best. */
  readonly advice: ScaleAdvice__Output | null;
  /** Null unless the exchange takes most of a step. */
  readonly slowExchange: SlowExchange__Output | null;
  readonly cacheWarning?: string | undefined;
  readonly earlierJob?: { readonly isResumed: boolean; readonly message: string } | undefined;
  readonly idle?: IdleTrainers__Output | null | undefined;
  /** Present if preprocessing pods make the job's compact copies. */
  readonly preprocessing?: PreprocessingStatus__Output;
  /** The latest errors of nodes, newest last. */
  readonly faults?: readonly TrainerFault__Output[];
  readonly progress: CoordinatorProgress | null;
  readonly weightsDigest: string;
  /** Resources that each trainer needs, or null if the coordinator does not report them. */
  readonly trainerNeeds: TrainerNeeds__Output | null;
  /** A trial's score at its pause point, otherwise null. */
  readonly standing: TrialStanding__Output | null;
  /** Whether the model of a recurring job's run is served. Null for other jobs. */
  readonly serving: RunServing__Output | null;
}

export interface CoordinatorProgress {
  /** What trainers are doing: features, compute, evaluate … */
  readonly phase: string;
  /** Share of the phase that is done, 0 to 1; 0 if it is not counted. */
  readonly phaseRatio: number;
  readonly outlook?: JobOutlook__Output;
  readonly stageName: string;
  readonly epochInStage: number;
  readonly step: number;
  /** Share of the job that is done, 0 to 1. */
  readonly ratio: number;
  readonly remainingSeconds: number;
  readonly metrics: Readonly<Record<string, number>>;
}

export interface QueueFacts {
  /** The job's LocalQueue, or null if its queue label was removed. */
  readonly name: string | null;
  /** The state of the job's Workload, or null until it has one. */
  readonly workload: WorkloadFacts | null;
  /** The additional Workloads that request more trainers, oldest first. */
  readonly additions: readonly AdditionFacts[];
  /** The Workload for the broker and the coordinator before the trainers are due. */
  readonly preparation?: EarlyWorkloadFacts;
  /** The Workloads for the preprocessing pods, oldest first. Each requests what the earlier ones did not get. */
  readonly preprocessing?: readonly PreprocessingWorkloadFacts[];
}

export type PreprocessingWorkloadFacts = EarlyWorkloadFacts & Pick<AdditionFacts, 'isElsewhere'>;

export interface EarlyWorkloadFacts extends Omit<WorkloadFacts, 'trainers' | 'canGrow'> {
  /** Number of pods that Kueue has assigned quota to. */
  readonly pods: number;
}

/** The state of an addition: an extra Workload that requests quota for more trainers. */
export interface AdditionFacts extends Omit<WorkloadFacts, 'matchesSpec' | 'canGrow'> {
  /** True if Kueue assigned the quota to nodes that the job's trainers cannot use, such as another ResourceFlavor. */
  readonly isElsewhere: boolean;
}

export interface WorkloadFacts {
  readonly name: string;
  /** In Unix milliseconds. */
  readonly createdAt?: number;
  /** `reserved`: quota is reserved, but admission checks are pending. `evicted`: the quota must be released. */
  readonly state: 'waiting' | 'reserved' | 'admitted' | 'evicted' | 'finished';
  /** False if the Workload was deactivated (spec.active). */
  readonly isActive: boolean;
  /** True if the Workload's queue, priority and trainer count match the job's current spec. */
  readonly matchesSpec: boolean;
  /** True while the Workload's PodsReady condition is true. */
  readonly hasStarted: boolean;
  /** False if an admission check has bound the trainers to this Workload, so other Workloads cannot add quota. */
  readonly canGrow: boolean;
  /** True if Kueue could admit the Workload again on another GPU model than the job's. */
  readonly allowsOtherGpus?: boolean;
  /** Number of trainers that the quota covers. */
  readonly trainers: number;
  /** Kueue's reason why the job may not run pods. */
  readonly problem: Problem;
}

/** Whether the coordinator has ever responded to this operator or its predecessor. */
export function isKnownToRun({ job, coordinator }: Facts): boolean {
  return coordinator.reported !== null || (conditionOf(job, 'Running')?.status ?? 'False') !== 'False';
}

/** Number of active trainers. The pod count and the coordinator's count can each lag behind the other. */
export function activeTrainers(facts: Facts): number {
  const { reported, isReachable } = facts.coordinator;
  const pods = podsOf(facts, 'trainer').filter(({ isReady }) => isReady);
  return isReachable ? Math.min(reported?.trainersReady ?? 0, pods.length) : 0;
}

export function hasOtherEngine({ isReady, problem }: PodFacts): boolean {
  return !isReady && problem?.reason === 'EngineClassMismatch';
}

/** How long a terminated pod is still reported. */
const recentMilliseconds = 600_000;

/** A role's recently lost pod, unless a replacement is ready. */
export function recentlyLostPod(facts: Facts, role: PodRole): GonePod | null {
  if (podsOf(facts, role).some(({ isReady }) => isReady)) return null;
  return facts.gone.find((pod) => pod.role === role && isRecent(facts, pod)) ?? null;
}

export function isRecent({ now }: Facts, { at }: GonePod): boolean {
  return now - at < recentMilliseconds;
}

export function hasNoPods({ pods, deployments }: Facts): boolean {
  return pods.length === 0 && [...deployments.values()].every(({ replicas }) => replicas === 0);
}

export function podsOf({ pods }: Facts, role: PodRole): readonly PodFacts[] {
  return pods.filter((pod) => pod.role === role && !pod.isDeleting);
}
