// A FineTuneJob as the API server keeps it: the job file with the defaults of the custom resource definition, and the
// status that the operator writes.

import type { JobFile } from '../job/schema/job.ts';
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
    readonly ownerReferences?: readonly { readonly uid: string }[];
  };
  readonly spec: JobFile['spec'];
  readonly status?: FineTuneJobStatus;
}

/** Types of a job's conditions. Complete and Failed are never taken back. */
export const conditionTypes = ['Complete', 'Failed', 'Running', 'Suspended', 'Resizing', 'Degraded'] as const;
export type ConditionType = (typeof conditionTypes)[number];

export interface Condition {
  readonly type: ConditionType;
  readonly status: 'True' | 'False' | 'Unknown';
  /** The reason in one word, for programs. */
  readonly reason: string;
  /** The reason in a sentence, for people. */
  readonly message: string;
  readonly observedGeneration: number;
  /** Time of the last change in RFC 3339, as all times here. */
  readonly lastTransitionTime: string;
}

/** A job or a sweep, as far as its conditions go. */
export interface Conditioned {
  readonly metadata: FineTuneJob['metadata'];
  readonly status?: { readonly conditions: readonly Condition[] };
}

export function conditionOf({ status }: Pick<Conditioned, 'status'>, type: ConditionType): Condition | undefined {
  return status?.conditions.find((condition) => condition.type === type);
}

/** The Kueue LocalQueue in which the job waits; null: none. */
export function queueOf({ metadata }: FineTuneJob): string | null {
  return metadata.labels?.[kueueLabels.queue] || null;
}

export function priorityClassOf({ metadata }: FineTuneJob): string | null {
  return metadata.labels?.[kueueLabels.priorityClass] || null;
}

/** Whether the job trains nothing itself, but has runs, which are jobs too. */
export function isRepeating({ metadata, spec }: Pick<FineTuneJob, 'metadata' | 'spec'>): boolean {
  return spec.repeat !== undefined && metadata.labels?.[labels.runOf] === undefined;
}

const pausePattern = /^\{"stage":\d{1,9},"epochs":\d{1,10},"comparedBy":"\w+"\}$/;

/** Where a trial of a sweep pauses, as its coordinator takes it; null for a job that goes on to its end. */
export function pauseOf({ metadata }: Pick<FineTuneJob, 'metadata'>): string | null {
  const text = metadata.annotations?.[annotations.pause] ?? '';
  return pausePattern.test(text) ? text : null;
}

export interface FineTuneJobStatus {
  readonly conditions: readonly Condition[];
  readonly observedGeneration: number;
  /** The job's state in one word, for the column of `kubectl get`. Programs read the conditions. */
  readonly state: string;
  /**
   * Why the job does not train, has fewer trainers than it asks for, or failed: one word; absent where nothing is
   * wrong.
   */
  readonly reason?: string;
  readonly startTime?: string;
  readonly completionTime?: string;
  /** Seconds of running before the last suspension, for activeDeadlineSeconds. */
  readonly activeSeconds?: number;
  /** When the present run without a break began. */
  readonly activeSince?: string;
  readonly trainers: {
    /** How many pods of trainers there are. */
    readonly replicas: number;
    /** How many members train. */
    readonly ready: number;
    /** Members that train, and trainers that are wanted: `2/4`. */
    readonly readyOfWanted: string;
    readonly selector: string;
  };
  readonly progress?: JobProgressStatus;
  /** What a trial of a sweep has come to where it pauses. */
  readonly paused?: PausedStatus;
  readonly result?: {
    readonly weightsDigest: string;
    /** Where the result lies in the workspace: PVC and folder. */
    readonly uri: string;
    readonly metrics: Readonly<Record<string, string>>;
  };
  /** What has become of the model of a run, once that is Complete. */
  readonly serving?: ServingStatus;
  readonly repeat?: RepeatStatus;
}

export interface ServingStatus {
  /** Name of the run that is served after this one. */
  readonly served: string;
  /** Whether that is this run, and why, for people. */
  readonly message: string;
}

/** The runs of a job that repeats. They go by their names. */
export interface RepeatStatus {
  /** The newest run, and whether it is under way. */
  readonly lastRun?: string;
  readonly isUnderWay: boolean;
  readonly lastRunTime?: string;
  /** How the newest run that is over has ended, for people. */
  readonly lastEnd?: string;
  readonly nextRunTime?: string;
  readonly served?: string;
  /** The value of the annotation thaw.dev/run-now that a run has answered. */
  readonly asked?: string;
}

/** The best validation figures of a trial; absent where it has none. */
export interface PausedStatus {
  /** The pause point that they belong to, as the annotation names it. */
  readonly at: string;
  readonly epochs?: number;
  readonly value?: number;
  readonly loss?: number;
  readonly isTrained: boolean;
}

/** How far a job is. Fractions are texts: as numbers, 1 would have another type than 0.5. */
export interface JobProgressStatus {
  /** Name of the stage. */
  readonly stage: string;
  /** The stage's epoch that is under way, from 1. */
  readonly epoch: number;
  readonly step: number;
  readonly percent: number;
  /** What trainers do at the moment, such as `features 15%`. */
  readonly now?: string;
  readonly loss?: string;
  readonly metrics?: Readonly<Record<string, string>>;
  readonly estimatedRemainingSeconds?: number;
  /** Estimated time until the end: `1h20m`. */
  readonly estimatedRemaining?: string;
  /** What another number of trainers would bring, in words. */
  readonly advice?: string;
}
