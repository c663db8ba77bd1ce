// Everything the coordinator knows about a job that must outlive it, stored after each decision, before anything is
// sent. It is plain JSON, small (under stateBytesMax), without clocks. Results of the current directive are in
// `pending`, which is not stored, because trainers repeat their reports.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { EvaluationSums } from '@thaw/common/evaluation/evaluation-sums.ts';
import type { JobPlan, PausePoint } from '@thaw/common/job/job-plan.ts';
import type {
  BadSamples,
  Calibration,
  ClassifierMetrics,
  EpochRecord,
  Metrics,
  Ranking,
  RolledBack,
} from '@thaw/common/results/figures.ts';
import type { LogEntry } from '@thaw/common/results/job-event.ts';
import { isTerminalPhase, type JobFailure, type Phase } from '@thaw/common/results/phase.ts';
import type { FeatureGain } from '@thaw/common/results/report.ts';
import type { TrialProgress } from '@thaw/common/sweep/trial-progress.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { SnapshotTaken__Output } from '@thaw/proto/gen/thaw/v1/SnapshotTaken.ts';

/**
 * Format version of the stored state. Version 9 stores figures by name; version 10 stores the number of classes, whose
 * names are in the manifest.
 */
export const jobStateVersion = 10;
/** Oldest format version of the stored state that can be read. */
export const jobStateVersionMin = 8;

export interface JobState {
  readonly version: typeof jobStateVersion;
  readonly uid: string;
  /** 16 hex digits that mark the run; they stand first in every frame of the collective. */
  readonly runToken: string;
  readonly term: number;
  /** 16 hex digits drawn by each coordinator process, to tell whose write a stored state is when two claim a term. */
  readonly reign: string;
  /** Number of states that this coordinator process has stored. */
  readonly write: number;
  readonly plan: JobPlan;
  /** When the job began, in milliseconds since 1970, moved on by the time in which it stood still. */
  readonly startedAt: number;
  readonly phase: Phase;
  /** Why the job is in this phase, in words. */
  readonly reason: string;
  readonly failure: JobFailure | null;
  /** Number of trainers that the job should have, whether or not they are there. */
  readonly wanted: number;
  /** Accepted trainers, sorted by incarnation. Those that train are in the generation; the others wait to join it. */
  readonly members: readonly Member[];
  /** What computes the job's bits, as the first ready trainer reported it; the others must equal it. */
  readonly engine: JobEngine | null;
  /** True once the search for stages that were trained before is over; training waits for it. */
  readonly reuseKnown: boolean;
  readonly generation: Generation | null;
  readonly directive: DirectiveState | null;
  /** What new trainers prepare while others train; null while there are none. */
  readonly preparation: Preparation | null;
  /** Set once the first pass over the data is complete; absent before, and in jobs without one. */
  readonly isPassOver?: true;
  /** Highest directive revision so far; it keeps growing when the job is resumed. */
  readonly directivesIssued: number;
  readonly cursor: Cursor;
  readonly stages: readonly StageRecord[];
  /** The newest stored state. Trainers hold the same one if its epoch is the cursor's. */
  readonly held: StoredState | null;
  /** Stored snapshots that the job can continue from, newest first. */
  readonly restorePoints: readonly RestorePoint[];
  readonly openPlan: OpenPlan | null;
  /** Highest plan number so far; it keeps growing when the job is resumed. */
  readonly plansIssued: number;
  readonly resumed: ResumeRecord;
  /** A step that some trainer has reached, at most a second old. Tells what a crash cost, and if a step can end. */
  readonly reachedStep: number;
  /** What follows as soon as the state of halted training is stored; null while training is not being stopped. */
  readonly stopping: Stopping | null;
  /** Why the job is suspended, in words; null while it is not. */
  readonly suspended: string | null;
  /** What the job had come to when it was suspended at its pause point; absent once it goes on, and in other jobs. */
  readonly paused?: Paused;
  readonly badSamples: BadSamples;
  /** The fitted temperature; absent until it is fitted, and in jobs that do not ask for it. */
  readonly calibration?: Calibration;
  /** From which probability on each label counts; absent until that is chosen, and in jobs without thresholds. */
  readonly thresholds?: readonly number[];
  /** How well the source model does its previous task before training; absent in jobs that do not measure it. */
  readonly oldTask?: ClassifierMetrics;
  /** How well a language model does before training; absent in other jobs. */
  readonly baseline?: Baseline;
  /** How well the model that is served does on this run's test set; absent until it is tested, and where none is. */
  readonly servedTest?: Metrics;
  readonly test: TestResult | null;
  readonly result: { readonly weightsDigest: string } | null;
  /** What the feature cache saved, as trainers reported it; absent before the first report. */
  readonly featureGain?: FeatureGain;
  readonly eventSequence: number;
  readonly outbox: readonly OutboxEvent[];
  readonly pending: Pending;
}

export interface Stopping {
  /** Why training stops, in words. */
  readonly reason: string;
  /** What follows the stop. `wait`: the job waits for trainers, because the last one leaves. */
  readonly next: 'end' | 'suspend' | 'wait';
  /**
   * Whether the run has judged the epoch at whose end it pauses, and only waits for the snapshot of that epoch. Members
   * have nothing to do again then, whoever is lost.
   */
  readonly isJudged?: true;
}

export interface Paused extends TrialProgress {
  readonly at: PausePoint;
  /** The epoch that was judged last; absent where none was, and in states of earlier versions. */
  readonly lastEpoch?: EpochRecord;
}

export interface ResumeRecord {
  readonly times: number;
  /** Steps that were trained a second time, because they came after the snapshot that the job went back to. */
  readonly stepsRedone: number;
  /** Where the interrupted epoch continues: the stored state and the sums up to it; null once it is trained. */
  readonly at: { readonly state: Digest; readonly sums: EpochSums__Output; readonly stoppedAt: number } | null;
}

export interface JobEngine {
  readonly engineClass: EngineClass__Output;
  readonly probeDigest: string;
  /** Digest of the part of the probe that each stage depends on; empty where trainers do not report it. */
  readonly stageProbeDigests: readonly string[];
}

export interface Member {
  readonly incarnation: string;
  readonly name: string;
  readonly pid: number;
  readonly ready: boolean;
  readonly metricsPort: number;
  /** True for a trainer that comes on top of the number that the job wants. */
  readonly isGuest: boolean;
  /** Why the trainer has asked to leave, in words; absent while it stays. */
  readonly leaving?: string;
}

export interface Generation {
  readonly number: number;
  readonly members: readonly { readonly incarnation: string; readonly name: string }[];
  /** The owner of each shard, as an index into `members`. */
  readonly shardOwners: readonly number[];
  readonly firstStep: number;
}

export interface DirectiveState {
  /** Number of the directive, never reused within a job. */
  readonly revision: number;
  readonly work: Work;
}

export interface Preparation {
  /** Number of the preparation, in one sequence with the revisions of directives. */
  readonly revision: number;
  /** The generation that will train once the new trainers are prepared. */
  readonly generation: Generation;
  readonly train: TrainWork;
  /** Incarnations of the trainers that were told to prepare; `prepared` has those that have finished. */
  readonly joining: readonly string[];
  readonly prepared: readonly string[];
}

export type Work =
  | { readonly kind: 'train'; readonly train: TrainWork }
  /** The first pass over the data, after which `train` follows. */
  | { readonly kind: 'pass'; readonly train: TrainWork }
  | ({ readonly kind: 'halt' } & Interrupted)
  /** A member that holds the state stores it before training stands still for longer. */
  | ({ readonly kind: 'storeHalted'; readonly member: number } & Interrupted)
  | {
      readonly kind: 'evaluate';
      readonly stage: number;
      readonly epoch: number;
      /** `retention` is the previous task's set, evaluated with the source's own classifier on the current backbone. */
      readonly split: EvaluatedSet;
      readonly partOwners: readonly number[];
      readonly restoreDigest: string;
      /** Temperatures to evaluate at; empty except while the temperature is fitted, and in the test after that. */
      readonly temperatures: readonly number[];
      /** Set where the thresholds of labels are chosen by what comes out. */
      readonly isForThresholds?: true;
      /** Set where the model that is served so far is tested, and not this run's. */
      readonly isOfServed?: true;
    }
  | { readonly kind: 'store'; readonly member: number; readonly isBest: boolean }
  | { readonly kind: 'rank'; readonly restoreDigest: string }
  | { readonly kind: 'finish'; readonly outcome: string; readonly reason: string };

export type EvaluatedSet = 'validation' | 'test' | 'retention';

/** Training that stands still until its members are the wanted ones. */
export interface Interrupted {
  /** Why training stops, in words. */
  readonly reason: string;
  /** The training that was interrupted, or that is still to begin. */
  readonly train: TrainWork;
  /** Incarnations that were told to do this training; what other trainers hold proves nothing. */
  readonly from: readonly string[];
}

export interface TrainWork {
  readonly stage: number;
  readonly epoch: number;
  readonly firstStep: number;
  readonly lastStep: number;
  readonly stageFirstStep: number;
  readonly restoreDigest: string;
  /** Incarnations that restore the state while the others hold it; if empty, all restore it, if there is one. */
  readonly restoring: readonly string[];
  readonly resetOptimizer: boolean;
  /** First step of the epoch, which lies before `firstStep` when the epoch is resumed in its middle. */
  readonly epochFirstStep: number;
  readonly soFar: EpochSums__Output | null;
  /** Index of the member that stores the snapshot at the epoch's end. */
  readonly snapshotMember: number;
  /** The transfer of the state to members that lack it; null when all hold or restore it. */
  readonly handOver: StateTransfer | null;
}

/** A state transfer: members without the state get it in parts, between steps. Members go by incarnation. */
export interface StateTransfer {
  readonly from: string;
  readonly to: readonly string[];
  /** Receiving members that have confirmed that they hold all of the state. */
  readonly done: readonly string[];
  readonly bytes: number;
  /** The step before which the last part arrives; from then on, the receiving members compute gradients. */
  readonly wholeFrom: number;
}

/** Where the job is. Steps count from 1 over the whole job, epochs and stages from 0. */
export interface Cursor {
  readonly stage: number;
  readonly epochInStage: number;
  readonly epoch: number;
  /** Last step that every member has applied. */
  readonly step: number;
  readonly stageFirstStep: number;
  readonly epochStartedAt: number;
  /** Seconds in which nothing was trained between the last two epochs; absent until there were two. */
  readonly betweenSeconds?: number;
}

export interface StoredState {
  readonly digest: Digest;
  readonly bytes: number;
  /** The epoch at whose end the state was, counted over the whole job; `sourceEpoch` for what training begins with. */
  readonly epoch: number;
}

/** Epoch number of a state from before the first epoch. */
export const sourceEpoch = -1;

export interface StageRecord {
  readonly stage: number;
  /** The key under which the stage's result is kept for other jobs. */
  readonly key: Digest;
  /** The key under which a longer stage finds the same epochs; absent where it would not have them. */
  readonly epochsKey?: Digest;
  /** The job that trained the stage, if it was another one; times and figures are then from that job. */
  readonly reused: { readonly job: string; readonly uid: string } | null;
  readonly startedAt: number;
  readonly endedAt: number | null;
  /** Why the stage ended, in words; null while it goes on. */
  readonly ended: string | null;
  readonly firstStep: number;
  readonly steps: number;
  readonly epochsDone: number;
  /** The newest epochs and the best one; older ones are only in the event log (epochsKeptMax). */
  readonly epochs: readonly EpochRecord[];
  readonly plateau: PlateauState | null;
  /** The state that the stage began with, in jobs that may have to go back to it. */
  readonly entry?: StoredState;
  /** Set when the stage was rolled back: its figures are what it measured, its states are gone. */
  readonly rolledBack?: RolledBack;
  /** The order in which blocks thaw, measured with the stage's best weights where a later stage asks for it. */
  readonly ranking?: Ranking;
  /** The stage's best epoch so far; `stored` is null until a member has stored its state. */
  readonly best: { readonly epoch: number; readonly value: number; readonly stored: StoredState | null } | null;
}

export interface Baseline {
  readonly test: Metrics;
  readonly completions: Completions;
}

/** The tokens that the model wrote after each of the plan's prompts. */
export type Completions = readonly (readonly number[])[];

/** Result of the test, which also has each metric of the task under its own name. */
export interface TestResult {
  readonly loss: number;
  readonly count: number;
  readonly badSamples: number;
  readonly stage: number;
  readonly epoch: number;
  /** Cross-entropy at the fitted temperature and at 1, whatever the job's loss is. */
  readonly crossEntropy?: { readonly tempered: number; readonly plain: number };
  /** What a language model wrote after the prompts. */
  readonly completions?: Completions;
}

export function isTerminal({ phase }: Pick<JobState, 'phase'>): boolean {
  return isTerminalPhase(phase);
}

/** Whether the job waits for trainers, or for a user to resume it. */
export function isWaiting({ phase }: Pick<JobState, 'phase'>): boolean {
  return phase === 'Gathering' || phase === 'Suspended';
}

/** Whether the job needs no trainers any more. */
export function isDone({ phase }: Pick<JobState, 'phase'>): boolean {
  return isTerminal({ phase }) || phase === 'Exporting';
}

/** The record of the stage that the cursor is in. */
export function currentStage(state: JobState): StageRecord {
  return state.stages.at(-1) as StageRecord;
}

/** A plan: something that all members do after the same step. */
export type OpenPlan = { readonly number: number } & (
  | { readonly kind: 'snapshot'; readonly member: number }
  /** `revision`: the directive to halt. `wanted`: how many trainers the job should have had before the change. */
  | { readonly kind: 'halt'; readonly revision: number; readonly wanted: number }
);

/** What was decided up to the directive that the snapshot's step belongs to. */
export interface Schedule extends Pick<JobState, 'cursor' | 'stages' | 'held' | 'startedAt'> {
  readonly oldTask?: NonNullable<JobState['oldTask']>;
  readonly baseline?: NonNullable<JobState['baseline']>;
}

export interface Snapshot {
  readonly jobDigest: string;
  readonly state: { readonly digest: Digest; readonly bytes: number };
  /** Last step that the state includes; `sums` covers its epoch up to this step. */
  readonly step: number;
  readonly sums: EpochSums__Output;
  readonly schedule: Schedule;
  /** Seconds for which training paused for the snapshot, on the member that took longest. */
  readonly pauseSeconds: number;
  /** Milliseconds since 1970, for people and for durations. */
  readonly at: number;
}

/** A stored snapshot that the job can continue from. */
export interface RestorePoint {
  /** Digest of the snapshot's file. */
  readonly digest: Digest;
  readonly stage: number;
  readonly epoch: number;
  readonly step: number;
  /** All stored states that the snapshot refers to, its own first. */
  readonly states: readonly Digest[];
}

export type SeenSamples = BadSamples__Output['samples'];

export interface PlateauState {
  readonly best: number;
  readonly stale: number;
}

export interface OutboxEvent {
  /** `term.sequence`, by which the stream recognises an entry that is published twice. */
  readonly id: string;
  readonly sequence: number;
  /** Milliseconds since 1970, shown to people; no decision reads it. */
  readonly at: number;
  readonly entry: LogEntry;
}

export interface Pending {
  /** Reports on the current directive, by the member's incarnation. */
  readonly results: Readonly<Record<string, Result>>;
  /** The schedules that the newest training directives depend on, by revision; at most schedulesKeptMax. */
  readonly schedules: readonly { readonly revision: number; readonly schedule: Schedule }[];
  /** Snapshots that some members have not answered for yet, with the answers by incarnation. */
  readonly snapshots: readonly {
    readonly revision: number;
    readonly step: number;
    readonly answers: Readonly<Record<string, SnapshotTaken__Output>>;
  }[];
  /**
   * States stored for snapshots that were abandoned. They are deleted with the next restore point, not at once: a
   * trainer that repeats the step stores the same bytes again.
   */
  readonly dropped: readonly { readonly digest: string; readonly step: number }[];
  /** Snapshots that all members have answered for, while their files are written. */
  readonly writing: readonly Snapshot[];
  /** Sums over the test set, once they are known. They are not stored, because only the report needs them. */
  readonly testSums: EvaluationSums | null;
}

export type Result = Pick<
  Report__Output,
  'trained' | 'evaluated' | 'stored' | 'finished' | 'ranked' | 'halted' | 'prepared' | 'result'
> &
  Partial<Pick<Report__Output, 'features' | 'completions'>>;

export interface StageResult {
  readonly key: Digest;
  /** The job that trained the stage. */
  readonly job: { readonly name: string; readonly uid: string };
  readonly stageName: string;
  readonly record: StageRecord;
  /**
   * The state at the stage's end, or for a rolled-back stage the one that it began with. The state of its best epoch is
   * in the record.
   */
  readonly held: StoredState;
}
