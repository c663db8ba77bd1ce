// What the operator knows of one job at one moment: the object, the state of its pods, and what its coordinator says.

import { conditionOf, type FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import type { PodRole } from '@thaw/common/cluster/names.ts';
import type { RunServing__Output } from '@thaw/proto/gen/thaw/v1/RunServing.ts';
import type { ScaleAdvice__Output } from '@thaw/proto/gen/thaw/v1/ScaleAdvice.ts';
import type { TrainerNeeds__Output } from '@thaw/proto/gen/thaw/v1/TrainerNeeds.ts';
import type { TrialStanding__Output } from '@thaw/proto/gen/thaw/v1/TrialStanding.ts';

export interface Facts {
  readonly job: FineTuneJob;
  /** The job's existing Deployments: how many pods each should keep, and why it cannot make one. */
  readonly deployments: ReadonlyMap<PodRole, DeploymentFacts>;
  /** True when the job's credentials are not of this operator's key, so that it cannot speak to the coordinator. */
  readonly isForeign: boolean;
  readonly pods: readonly PodFacts[];
  /** Pods that have ended though the API server still names them, newest first. Nobody waits for these. */
  readonly gone: readonly GonePod[];
  /** Names of pods that are still ending, of a deleted job with the same name, whose folder and devices they hold. */
  readonly earlier: readonly string[];
  readonly coordinator: CoordinatorFacts;
  /** What Kueue says of the job; null where it has no say. */
  readonly queue: QueueFacts | null;
  /** Time at which these facts were read, in milliseconds since 1970. */
  readonly now: number;
}

export interface DeploymentFacts {
  readonly replicas: number;
  /** Why Kubernetes refuses to make the Deployment's pods, such as a quota; null while it makes them. */
  readonly refusal: Problem | null;
}

export interface PodFacts {
  readonly name: string;
  readonly role: PodRole;
  readonly isReady: boolean;
  /** Since when the pod is ready, in milliseconds since 1970; absent where it is not. */
  readonly readyAt?: number;
  readonly isRunning: boolean;
  readonly isDeleting: boolean;
  readonly restarts: number;
  /** True when the last container ran for minutes at most, so that its end counts as one of a row of failures. */
  readonly hasEndedSoon: boolean;
  /** True when the pod has no node, and may be waiting for the default workspace to be made. */
  readonly awaitsWorkspace: boolean;
  /** What keeps the pod from running, or why its container ended last. */
  readonly problem: Problem | null;
}

export interface GonePod {
  readonly name: string;
  readonly role: PodRole;
  /** When the pod ended, in milliseconds since 1970. */
  readonly at: number;
  readonly hasEndedSoon: boolean;
  /** True when the pod exceeded a limit, which another one would do as well. */
  readonly isOverLimit: boolean;
  readonly problem: Problem;
}

export interface Problem {
  /** One word, as in the reason of a condition. */
  readonly reason: string;
  readonly message: string;
}

export interface CoordinatorFacts {
  /** The coordinator's newest status; null before it has sent any. */
  readonly said: CoordinatorWords | null;
  /** True while the coordinator answers. */
  readonly isReachable: boolean;
  /** Why the coordinator cannot serve the job yet, while it says so. */
  readonly waitsFor?: Problem;
}

export interface CoordinatorWords {
  /** The job's phase, as in JobStatus. */
  readonly state: string;
  readonly reason: string;
  readonly message: string;
  readonly trainersReady: number;
  readonly trainersWanted: number;
  /** Number of trainers that the job was last scaled to. */
  readonly trainersAsked: number;
  /** Most trainers that there is work for at this moment. */
  readonly trainersMax: number;
  /** Number of trainers with which the job ends soonest; null while it has as many. */
  readonly advice: ScaleAdvice__Output | null;
  readonly progress: ProgressWords | null;
  readonly weightsDigest: string;
  /** What each trainer needs of its node; null where the coordinator does not say. */
  readonly trainerNeeds: TrainerNeeds__Output | null;
  /** What a trial has come to where it pauses; null elsewhere. */
  readonly standing: TrialStanding__Output | null;
  /** What has become of the model of a run of a job that repeats; null elsewhere. */
  readonly serving: RunServing__Output | null;
}

export interface ProgressWords {
  /** What trainers are doing: features, compute, evaluate … */
  readonly phase: string;
  /** Share of the phase that is done, 0 to 1; 0 where it is not counted. */
  readonly phaseRatio: number;
  readonly stageName: string;
  readonly epochInStage: number;
  readonly step: number;
  /** Share of the job that is done, 0 to 1. */
  readonly ratio: number;
  readonly remainingSeconds: number;
  readonly metrics: Readonly<Record<string, number>>;
}

export interface QueueFacts {
  /** The LocalQueue that the job names; null once it names none. */
  readonly name: string | null;
  /** What Kueue has decided for the job; null until it has a Workload. */
  readonly workload: WorkloadFacts | null;
  /** The Workloads by which the job asks for more trainers, oldest first. */
  readonly additions: readonly AdditionFacts[];
}

export interface AdditionFacts extends Omit<WorkloadFacts, 'isAsAsked' | 'canGrow'> {
  /** True when its room is on other nodes than those that the job's trainers are sent to. */
  readonly isElsewhere: boolean;
}

export interface WorkloadFacts {
  readonly name: string;
  /** `reserved`: there is room, but other checks are open. `evicted`: the room has to be given back. */
  readonly state: 'waiting' | 'reserved' | 'admitted' | 'evicted' | 'finished';
  /** False when a person keeps the job from being admitted. */
  readonly isActive: boolean;
  /** True when the Workload has the queue, the priority and the trainers that the job asks for at this moment. */
  readonly isAsAsked: boolean;
  /** True while the Workload's PodsReady condition is true. */
  readonly hasStarted: boolean;
  /** False when an admission check has tied the trainers to this Workload, so that others cannot add to its room. */
  readonly canGrow: boolean;
  /** Number of trainers that there is room for. */
  readonly trainers: number;
  /** Why the job may have no pods, in Kueue's words. */
  readonly problem: Problem;
}

/** Whether the coordinator has ever answered this operator, or the one before it. */
export function isKnownToRun({ job, coordinator }: Facts): boolean {
  return coordinator.said !== null || (conditionOf(job, 'Running')?.status ?? 'False') !== 'False';
}

/** Number of trainers that take part. A pod may be gone before its coordinator has noticed, and the other way round. */
export function trainersAtWork(facts: Facts): number {
  const { said, isReachable } = facts.coordinator;
  const pods = podsOf(facts, 'trainer').filter(({ isReady }) => isReady);
  return isReachable ? Math.min(said?.trainersReady ?? 0, pods.length) : 0;
}

/** How long a pod that is gone is still mentioned. */
const newsMilliseconds = 600_000;

/** The pod of a role that was lost a short while ago, unless another one works in its place. */
export function missedPod(facts: Facts, role: PodRole): GonePod | null {
  if (podsOf(facts, role).some(({ isReady }) => isReady)) return null;
  return facts.gone.find((pod) => pod.role === role && isNews(facts, pod)) ?? null;
}

export function isNews({ now }: Facts, { at }: GonePod): boolean {
  return now - at < newsMilliseconds;
}

export function podsOf({ pods }: Facts, role: PodRole): readonly PodFacts[] {
  return pods.filter((pod) => pod.role === role && !pod.isDeleting);
}
