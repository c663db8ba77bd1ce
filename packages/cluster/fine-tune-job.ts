// A FineTuneJob as the API server stores it: the job file with the CRD's defaults, and the operator's status.

import type { JobFile } from '@thaw/job/schema/job.ts';
import { annotations, kueueLabels, labels } from './names.ts';

export interface FineTuneJob {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly generation: number;
    readonly resourceVersion: string;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly uid: string; readonly kind?: string }[];
  };
  readonly spec: JobFile['spec'];
  readonly status?: FineTuneJobStatus;
}

/** Types of a job's conditions. Complete and Failed are terminal. */
export const conditionTypes = [
  'Complete',
  'Failed',
  'Running',
  'Suspended',
  'Resumed',
  'Resizing',
  'Degraded',
  'SlowExchange',
  'TrainersIdle',
  'CacheTooSmall',
  'Preprocessing',
  'TrainersBlocked',
] as const;
export type ConditionType = (typeof conditionTypes)[number];

export interface Condition {
  readonly type: ConditionType;
  readonly status: 'True' | 'False' | 'Unknown';
  /** Machine-readable reason. */
  readonly reason: string;
  /** Human-readable explanation. */
  readonly message: string;
  readonly observedGeneration: number;
  /** Time of the last change in RFC 3339, as all times here. */
  readonly lastTransitionTime: string;
}

/** A job or sweep, reduced to its metadata and conditions. */
export interface WithConditions {
  readonly metadata: FineTuneJob['metadata'];
  readonly status?: { readonly conditions: readonly Condition[] };
}

export function conditionOf({ status }: Pick<WithConditions, 'status'>, type: ConditionType): Condition | undefined {
  return status?.conditions.find((condition) => condition.type === type);
}

/** The Kueue LocalQueue in which the job waits; null: none. */
export function queueOf({ metadata }: FineTuneJob): string | null {
  return metadata.labels?.[kueueLabels.queue] || null;
}

export function priorityClassOf({ metadata }: FineTuneJob): string | null {
  return metadata.labels?.[kueueLabels.priorityClass] || null;
}

/** Whether this is a recurring job, which creates a FineTuneJob for each run instead of training itself. */
export function isRepeating({ metadata, spec }: Pick<FineTuneJob, 'metadata' | 'spec'>): boolean {
  return spec.repeat !== undefined && metadata.labels?.[labels.runOf] === undefined;
}

const pausePattern = /^\{"stage":\d{1,9},"epochs":\d{1,10},"comparedBy":"\w+"\}$/;

/** The pause point of a sweep trial, in the coordinator's format; null for a job that runs to completion. */
export function pauseOf({ metadata }: Pick<FineTuneJob, 'metadata'>): string | null {
  const text = metadata.annotations?.[annotations.pause] ?? '';
  return pausePattern.test(text) ? text : null;
}

/** The status fields that jobs and sweeps share. */
export interface LifecycleStatus {
  readonly conditions: readonly Condition[];
  readonly observedGeneration: number;
  /** The state in one word, for the column of `kubectl get`. Programs read the conditions. */
  readonly state: string;
  /** One-word reason why nothing is training, trainers are missing, or it failed; absent if it is healthy. */
  readonly reason?: string;
  readonly startTime?: string;
  readonly completionTime?: string;
  /** Seconds of running before the last suspension, for a job's activeDeadlineSeconds and a sweep's minutes. */
  readonly activeSeconds?: number;
  /** When it last started or resumed. */
  readonly activeSince?: string;
}

export interface FineTuneJobStatus extends LifecycleStatus {
  readonly trainers: {
    /** Number of trainer pods. */
    readonly replicas: number;
    /** Number of active trainers. */
    readonly ready: number;
    /** Active and desired trainers: `2/4`. */
    readonly readyOfWanted: string;
    readonly selector: string;
  };
  readonly gpuModel?: GpuModelStatus;
  readonly progress?: JobProgressStatus;
  /** Intermediate results of a paused sweep trial. */
  readonly paused?: PausedStatus;
  readonly result?: {
    readonly weightsDigest: string;
    /** PVC and folder of the trained model. */
    readonly uri: string;
    readonly metrics: Readonly<Record<string, string>>;
  };
  /** For a Complete run of a recurring job, whether its model is served. */
  readonly serving?: ServingStatus;
  readonly repeat?: RepeatStatus;
}

/** The GPU model of the job's first trainer, which all later ones need. */
export interface GpuModelStatus {
  /** The label of its node that identifies the model; empty if the operator found none. */
  readonly nodeLabels: Readonly<Record<string, string>>;
  /** The labels of its ResourceFlavors that later Kueue admissions require. */
  readonly flavorLabels: Readonly<Record<string, string>>;
}

export interface ServingStatus {
  /** Name of the run that is served after this one. */
  readonly served: string;
  /** Explains whether this run's model is served, and why. */
  readonly message: string;
}

/** The runs of a recurring job, identified by name. */
export interface RepeatStatus {
  /** The latest run, and whether it is in progress. */
  readonly lastRun?: string;
  readonly isUnderWay: boolean;
  readonly lastRunTime?: string;
  /** Outcome of the most recently finished run, for display. */
  readonly lastEnd?: string;
  readonly nextRunTime?: string;
  /** Name of the run whose model is served. */
  readonly served?: string;
  /** The last value of the thaw.dev/run-now annotation that triggered a run. */
  readonly asked?: string;
}

/** The best validation metrics of a trial, if it has any. */
export interface PausedStatus {
  /** The pause point that the metrics belong to, from the annotation. */
  readonly at: string;
  readonly epochs?: number;
  /** The value of the metric by which the trials are compared. */
  readonly value?: number;
  readonly loss?: number;
  /** Whether the trial has finished all its stages. */
  readonly isTrained: boolean;
}

/** A job's progress. Fractions are strings, because Kubernetes would give the numbers 1 and 0.5 different types. */
export interface JobProgressStatus {
  /** Name of the stage. */
  readonly stage: string;
  /** Current epoch within the stage, starting at 1. */
  readonly epoch: number;
  readonly step: number;
  readonly percent: number;
  /** Current activity, such as `copies 40%` or `features 15%`. */
  readonly now?: string;
  /** What limits the job's speed, such as `decoding`. */
  readonly bottleneck?: string;
  readonly loss?: string;
  readonly metrics?: Readonly<Record<string, string>>;
  readonly estimatedRemainingSeconds?: number;
  /** Estimated time until the end: `1h20m`. */
  readonly estimatedRemaining?: string;
  /** Estimated effect of changing the number of trainers. */
  readonly advice?: string;
}

/** Returns the terminal condition (Complete or Failed) of a job or sweep, or null while it is active. */
export function terminalCondition(job: Pick<WithConditions, 'status'>): Condition | null {
  const ends = (['Complete', 'Failed'] as const).map((type) => conditionOf(job, type));
  return ends.find((condition) => condition?.status === 'True') ?? null;
}
