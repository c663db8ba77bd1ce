// The job's durable state, which is stored after each decision and before any message is sent. It is plain JSON,
// smaller than stateBytesMax, and has no timers. Reports on the current directive are in `pending`, which is not
// stored, because trainers repeat them.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { JobPlan, PausePoint } from '@thaw/job/job-plan.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { CheckpointTaken__Output } from '@thaw/proto/gen/thaw/v1/CheckpointTaken.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { HeadScore__Output } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import type { PassWork__Output } from '@thaw/proto/gen/thaw/v1/PassWork.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { ActivitySeconds } from '@thaw/results/activities.ts';
import type { LogEntry } from '@thaw/results/job-event.ts';
import { isTerminalPhase, type JobFailure, type Phase } from '@thaw/results/phase.ts';
import type { EngineChange, FeatureCacheReport } from '@thaw/results/report.ts';
import type { TrialProgress } from '@thaw/sweep/trial-progress.ts';
import type { EvaluationSums } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import type {
  BadSamples,
  Calibration,
  ChosenHead,
  ClassifierMetrics,
  EpochRecord,
  Metrics,
} from '@thaw/tasks/evaluation/measurements.ts';
import type { Chunks } from '../extraction/chunks.ts';
import type { Generation, JobEngine, Member, NodeFault } from './member.ts';
import type { StageRecord, StoredState } from './stage-record.ts';

/** Format version of the stored state. */
export const jobStateVersion = 12;
/** Oldest format version of the stored state that can be read. */
export const jobStateVersionMin = 8;

export interface JobState {
  readonly version: typeof jobStateVersion;
  readonly uid: string;
  /** 16 hex digits that identify the run. Every frame of the all-reduce starts with them. */
  readonly runToken: string;
  /** The leadership term, which increases whenever another coordinator process claims the job. */
  readonly term: number;
  /**
   * Random id of the coordinator process (16 hex digits). Identifies the writer when two processes claim the same term.
   */
  readonly coordinatorId: string;
  /** Number of states that this coordinator process has stored. */
  readonly write: number;
  readonly plan: JobPlan;
  /** Start time of the job in Unix milliseconds, shifted forward by any downtime. */
  readonly startedAt: number;
  readonly phase: Phase;
  /** Why the job is in this phase. */
  readonly reason: string;
  readonly failure: JobFailure | null;
  /** Desired number of trainers. */
  readonly wanted: number;
  /** Accepted trainers, sorted by incarnation. Those that train are in the generation; the others wait to join it. */
  readonly members: readonly Member[];
  /** The latest fault of each node, newest last. Absent if there was none. */
  readonly faults?: readonly NodeFault[];
  /** The engine that the first ready trainer reported. All other trainers must match it. */
  readonly engine: JobEngine | null;
  /** Absent until a trainer has run the compilation check, and in jobs that do not compile. */
  readonly compilation?: CompileChoice;
  /** How long a fallback has waited for a second check, under all coordinators of this run. */
  readonly fallbackWaitSeconds?: number;
  /** The first change to an engine with different results. Absent while the run is reproducible. */
  readonly engineChange?: EngineChange;
  /** True once the stage cache lookup is done. Training waits for it. */
  readonly reuseKnown: boolean;
  readonly generation: Generation | null;
  /** Set while the generation's shards do not match its members' speeds. */
  readonly isUnbalanced?: true;
  readonly directive: DirectiveState | null;
  /** The work of joining trainers while the others train, or null if none is joining. */
  readonly preparation: Preparation | null;
  /** The directive of the idle trainers, by incarnation. Absent if there are none. */
  readonly idle?: { readonly revision: number; readonly members: readonly string[]; readonly reason: string };
  /** The planned shard owners of a stage that streams compact copies, until its trainers have joined it. Some may still be starting. */
  readonly prefetch?: { readonly stage: number } & Pick<Generation, 'members' | 'shardOwners'>;
  /** The latest group size that was chosen by measurement. */
  readonly groupSize?: GroupSize;
  /** The unfinished chunks of the extraction pass, while it runs. */
  readonly chunks?: Chunks;
  /** The scores that trainers have reported, while the head search scores its candidates. */
  readonly headScores?: readonly HeadScore__Output[];
  /** The result of the head search. All training states of the job belong to this model. */
  readonly head?: ChosenHead;
  /** Set once the extraction pass is complete. */
  readonly isPassOver?: true;
  /** When the running pass began. Its time does not count toward the epoch that follows. */
  readonly passStartedAt?: number;
  /** The first trainer's description of the running pass. */
  readonly passWork?: PassWork__Output;
  /** The first stage for whose features the shared store may lack room; absent if all of them fit. */
  readonly firstUnsharedStage?: number;
  /** Highest directive revision so far; it keeps growing when the job is resumed. */
  readonly directivesIssued: number;
  readonly cursor: Cursor;
  readonly stages: readonly StageRecord[];
  /** The newest stored state. Trainers hold the same one if its epoch is the cursor's. */
  readonly latestState: StoredState | null;
  /** Incarnations of the members that have a copy of the current stage's best epoch. */
  readonly bestHolders?: readonly string[];
  /** Set while the last stage is over but its final state is not stored, because the test comes first. */
  readonly storesAfterTest?: true;
  /** Stored checkpoints that the job can continue from, newest first. */
  readonly restorePoints: readonly RestorePoint[];
  readonly syncPoint: OpenSyncPoint | null;
  /** Highest sync point number so far; it keeps growing when the job is resumed. */
  readonly syncPointsIssued: number;
  readonly resumed: ResumeRecord;
  /**
   * The latest step of any trainer, at most a second old. Used to count the steps lost in a crash and to plan halts.
   */
  readonly reachedStep: number;
  /** The action to take once the halted state is stored, or null if training is not stopping. */
  readonly stopping: Stopping | null;
  /** Why the job is suspended; null while it is not. */
  readonly suspended: string | null;
  /** When the job was suspended. Absent once it has been restored, which sets `startedAt`. */
  readonly suspendedAt?: number;
  /** The job's progress when it was suspended at its pause point. Absent after it resumes, and in other jobs. */
  readonly paused?: Paused;
  readonly badSamples: BadSamples;
  /** The unreadable ones of `plan.checkedTestSamples`. Absent if there are none. */
  readonly badCheckedTestSamples?: number;
  /** Set while the pass is repeated with the whole test set, because those were too many. */
  readonly readsAllTests?: true;
  /** The fitted temperature; absent until it is fitted, and in jobs that do not ask for it. */
  readonly calibration?: Calibration;
  /** Decision threshold of each label. Absent until chosen, and in jobs without thresholds. */
  readonly thresholds?: readonly number[];
  /** A detector's confidence threshold. Absent until chosen, and if no validation detection was correct. */
  readonly confidenceThreshold?: number;
  /** Metrics of the pretrained model on its previous task. Absent in jobs without retention. */
  readonly previousTask?: ClassifierMetrics;
  /** Test results of a language model before training. Absent in other jobs. */
  readonly baseline?: Baseline;
  /** Metrics of the served model on this run's test set. Absent until tested, or if no model is served. */
  readonly servedTest?: Metrics;
  readonly test: TestResult | null;
  readonly result: { readonly weightsDigest: string } | null;
  /** Feature cache statistics from the trainers. Absent before the first report. */
  readonly featureGain?: FeatureCacheReport;
  /** Set once the event log has warned of a slow exchange. */
  readonly hasSlowExchangeLogged?: true;
  /** The last stage in which the event log has warned of a problem of the feature cache. */
  readonly cacheProblemStage?: number;
  /** Wall time by activity, over all runs of the job. The runtime sets it with each write. */
  readonly activitySeconds?: ActivitySeconds;
  /** The runtime sets it with each write. */
  readonly progress?: StoredProgress;
  readonly eventSequence: number;
  /** Events that the event stream has not acknowledged yet. */
  readonly outbox: readonly OutboxEvent[];
  readonly pending: Pending;
}

/** The furthest that the job has come. No value ever falls. */
export interface StoredProgress {
  /** The fraction of the whole job. */
  readonly ratio: number;
  /** The index of a stage plus the extracted fraction of its features. */
  readonly features: number;
  readonly trainedSamples: number;
  /** The fraction of the test set. */
  readonly tested: number;
}

/** The most trainers that train a stage. */
export interface GroupSize {
  readonly stage: number;
  readonly trainers: number;
  readonly reason: string;
}

export interface Stopping {
  /** Why training stops. */
  readonly reason: string;
  /** The action after the stop. `wait` means waiting for new trainers because the last one is leaving. */
  readonly next: 'end' | 'suspend' | 'wait';
  /**
   * Set once the epoch at the pause point is evaluated and only its checkpoint is outstanding. From then on, losing a
   * member causes no work to be repeated.
   */
  readonly isJudged?: true;
}

export interface Paused extends TrialProgress {
  readonly at: PausePoint;
  /** The last evaluated epoch. Absent if there is none. */
  readonly lastEpoch?: EpochRecord;
}

export interface ResumeRecord {
  readonly times: number;
  /** Steps that were repeated because they came after the restored checkpoint. */
  readonly stepsRedone: number;
  /** Where the interrupted epoch continues: the stored state and the sums up to it; null once it is trained. */
  readonly at: { readonly state: Digest; readonly sums: EpochSums__Output; readonly stoppedAt: number } | null;
}

export interface DirectiveState {
  /** Number of the directive, never reused within a job. */
  readonly revision: number;
  readonly work: Work;
  /** Set if the directive was sent with skipped samples that are readable again. */
  readonly skipsReadableSamples?: true;
}

export interface Preparation {
  /** Number of the preparation, in one sequence with the revisions of directives. */
  readonly revision: number;
  /** The generation that will train once the new trainers are prepared. */
  readonly generation: Generation;
  readonly train: TrainWork;
  /** Incarnations of the trainers that were directed to prepare. `prepared` lists those that have finished. */
  readonly joining: readonly string[];
  readonly prepared: readonly string[];
}

export type Work =
  | { readonly kind: 'train'; readonly train: TrainWork }
  /** The extraction pass, after which `train` follows. */
  | { readonly kind: 'pass'; readonly train: TrainWork }
  | ({ readonly kind: 'halt' } & Interrupted)
  /** A member stores the training state before a longer stop. */
  | ({ readonly kind: 'storeHalted'; readonly member: number } & Interrupted)
  | {
      readonly kind: 'evaluate';
      readonly stage: number;
      readonly epoch: number;
      /** `retention` is the previous task's data, evaluated with the pretrained classifier on the current backbone. */
      readonly split: EvaluatedSplit;
      /** For each partition of the split, the index of the member that evaluates it. */
      readonly partOwners: readonly number[];
      readonly restoreDigest: string;
      /** Temperatures to evaluate at; empty except while the temperature is fitted, and in the test after that. */
      readonly temperatures: readonly number[];
      /** Set if the predictions are used to choose thresholds. */
      readonly isForThresholds?: true;
      /** Set if the currently served model is tested instead of this run's. */
      readonly isOfServed?: true;
      /** Set if members that have a copy of the best epoch evaluate that copy. */
      readonly isOfBest?: true;
      /** The revision of the directive that began the evaluation, if a member has been lost since. */
      readonly firstRevision?: number;
      /** Set after an epoch of a stage that validates only this many samples. */
      readonly subsetSamples?: number;
      /** Set for a validation within an epoch: the subset's size, and the training sums with which the epoch continues. */
      readonly subset?: { readonly samples: number; readonly sums: EpochSums__Output };
      /** Set if an output that is not finite restarts the stage: the sums of the epoch that is then abandoned. */
      readonly mayDiverge?: { readonly sums: EpochSums__Output };
    }
  | { readonly kind: 'store'; readonly member: number }
  | { readonly kind: 'rankBlocks'; readonly restoreDigest: string }
  | { readonly kind: 'finish'; readonly outcome: string; readonly reason: string };

export type EvaluatedSplit = 'validation' | 'test' | 'retention';

/** Training that is halted for a membership change. */
export interface Interrupted {
  /** Why training stops. */
  readonly reason: string;
  /** The training that was interrupted, or that is still to start. */
  readonly train: TrainWork;
  /** Incarnations that were directed to do this training. The state of other trainers is ignored. */
  readonly from: readonly string[];
}

export interface TrainWork {
  readonly stage: number;
  readonly epoch: number;
  readonly firstStep: number;
  readonly lastStep: number;
  /** Set if training stops after this earlier step, for a validation or a check of the loss. */
  readonly stopStep?: number;
  /** The number of samples that are validated at that stop, unless all are. */
  readonly stopSamples?: number;
  /** The first step since the stage's last restart. */
  readonly stageFirstStep: number;
  /** Set if divergence restarts the stage instead of failing the job. */
  readonly mayDiverge?: true;
  /** Set once the stage has restarted. */
  readonly restarts?: Readonly<Record<'abandonedSteps' | 'abandonedRounds' | 'rateFactor', number>>;
  /** The state to load first: a digest, `sourceState` for the pretrained weights, or empty for none. */
  readonly restoreDigest: string;
  /** Incarnations that restore the state while the others hold it; if empty, all restore it, if there is one. */
  readonly restoring: readonly string[];
  readonly resetOptimizer: boolean;
  /** First step of the epoch. Precedes `firstStep` when training resumes mid-epoch. */
  readonly epochFirstStep: number;
  /** Metric sums over the epoch's steps before `firstStep`; null if there are none. */
  readonly priorSums: EpochSums__Output | null;
  /** Index of the member that stores the checkpoint at the epoch's end. */
  readonly checkpointMember: number;
  /** The transfer of the state to members that lack it; null when all hold or restore it. */
  readonly transfer: StateTransfer | null;
}

/** A transfer of the state, before the first step, to members that lack it. Members are identified by incarnation. */
export interface StateTransfer {
  readonly from: string;
  readonly to: readonly string[];
  /** Receiving members that have confirmed that they hold all of the state. */
  readonly done: readonly string[];
  readonly bytes: number;
}

/** The job's position. Steps count from 1 over the whole job, epochs and stages from 0. */
export interface Cursor {
  readonly stage: number;
  readonly epochInStage: number;
  readonly epoch: number;
  /** Last step that every member has applied. */
  readonly step: number;
  readonly stageFirstStep: number;
  readonly epochStartedAt: number;
  /** Seconds between the last two epochs. Absent before the second epoch. */
  readonly betweenSeconds?: number;
}

/** Epoch number of a state from before the first epoch. */
export const sourceEpoch = -1;

export interface Baseline {
  readonly test: Metrics;
  /** Absent until the validation that follows the test. */
  readonly validation?: Metrics;
  readonly completions: Completions;
}

/** The tokens that the model generated for each of the plan's prompts. */
export type Completions = readonly (readonly number[])[];

/** Result of the test, which also has each metric of the task under its own name. */
export interface TestResult {
  readonly loss: number;
  readonly count: number;
  readonly badSamples: number;
  /** The number of tested samples that are related to training samples; absent if none is. */
  readonly leaked?: number;
  readonly stage: number;
  readonly epoch: number;
  /** Cross-entropy at the fitted temperature and at 1, whatever the job's loss is. */
  readonly crossEntropy?: { readonly tempered: number; readonly plain: number };
  /** A language model's completions of the prompts. */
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

/** Whether the job is taking steps that its newest checkpoint lacks. The extraction pass and the test have nothing to save. */
export function hasUnsavedSteps({ directive, reachedStep, restorePoints }: JobState): boolean {
  const work = directive?.work;
  const isBeforeTest =
    work !== undefined && work.kind !== 'pass' && !(work.kind === 'evaluate' && work.split === 'test');
  return isBeforeTest && reachedStep > (restorePoints[0]?.step ?? 0);
}

/** The record of the stage that the cursor is in. */
export function currentStage(state: JobState): StageRecord {
  return state.stages.at(-1) as StageRecord;
}

/** Changes the record of the stage that the cursor is in. */
export function withStage(state: JobState, changes: Partial<StageRecord>): JobState {
  return { ...state, stages: [...state.stages.slice(0, -1), { ...currentStage(state), ...changes }] };
}

/** A sync point is an action that all members perform after the same step. */
export type OpenSyncPoint = { readonly number: number } & (
  | { readonly kind: 'checkpoint'; readonly member: number }
  /** `revision` is the directive to halt, and `wanted` the desired number of trainers before the change. */
  | { readonly kind: 'halt'; readonly revision: number; readonly wanted: number }
);

/** The job's progress (stage, epoch, step and stage results) as of the directive that contains the checkpoint's step. */
export interface Schedule extends Pick<JobState, 'cursor' | 'stages' | 'latestState' | 'startedAt'> {
  readonly previousTask?: NonNullable<JobState['previousTask']>;
  readonly baseline?: NonNullable<JobState['baseline']>;
}

/** A training checkpoint. Job files, events and metric names call it `snapshot`. */
export interface Checkpoint {
  readonly jobDigest: string;
  /** For a job that has lost its stored state. */
  readonly engine?: JobEngine | null;
  readonly state: { readonly digest: Digest; readonly bytes: number };
  /** Last step that the state includes; `sums` covers its epoch up to this step. */
  readonly step: number;
  readonly sums: EpochSums__Output;
  readonly schedule: Schedule;
  /** Seconds for which training paused for the checkpoint, on the member that took longest. */
  readonly pauseSeconds: number;
  /** Unix milliseconds, used for display and durations. */
  readonly at: number;
}

/** A stored checkpoint that the job can continue from. */
export interface RestorePoint {
  /** Digest of the checkpoint's file. */
  readonly digest: Digest;
  readonly stage: number;
  readonly epoch: number;
  readonly step: number;
  /** All stored states that the checkpoint refers to, its own first. */
  readonly states: readonly Digest[];
}

export type SeenBadSamples = BadSamples__Output['samples'];

export interface OutboxEvent {
  /** `term.sequence`, which the stream uses for deduplication. */
  readonly id: string;
  readonly sequence: number;
  /** Unix milliseconds, for display only. */
  readonly at: number;
  readonly entry: LogEntry;
}

export interface Pending {
  /** Reports on the current directive, by the member's incarnation. */
  readonly results: Readonly<Record<string, Result>>;
  /** The schedules that the newest training directives depend on, by revision; at most schedulesKeptMax. */
  readonly schedules: readonly { readonly revision: number; readonly schedule: Schedule }[];
  /** Checkpoints that await a member's report or the best epoch's state, with the reports by incarnation. */
  readonly checkpoints: readonly {
    readonly revision: number;
    readonly step: number;
    readonly reports: Readonly<Record<string, CheckpointTaken__Output>>;
  }[];
  /**
   * States stored for checkpoints that were abandoned. They are deleted with the next restore point, not at once: a
   * trainer that repeats the step stores the same bytes again.
   */
  readonly dropped: readonly { readonly digest: string; readonly step: number }[];
  /** Checkpoints that all members have reported and whose files are being written. */
  readonly writing: readonly Checkpoint[];
  /** Sums over the test set, once they are known. They are not stored, because only the report needs them. */
  readonly testSums: EvaluationSums | null;
  /** The blob with the fingerprints of the training samples, which the test has reported. */
  readonly fingerprints?: string;
  /** The result of the label review, which the test has reported. */
  readonly labelScores?: NonNullable<Report__Output['labelScores']>;
}

export type Result = Pick<
  Report__Output,
  'trained' | 'evaluated' | 'stored' | 'finished' | 'ranked' | 'halted' | 'prepared' | 'result'
> &
  Partial<Pick<Report__Output, 'features' | 'completions' | 'diverged' | 'fingerprints' | 'labelScores'>>;

/** A finished stage, as the stage cache stores it. */
export interface StageResult {
  readonly key: Digest;
  /** The job that trained the stage. */
  readonly job: { readonly name: string; readonly uid: string };
  readonly stageName: string;
  readonly record: StageRecord;
  readonly head?: ChosenHead;
  /**
   * The state at the stage's end, or for a rolled-back stage the one that it started with. The state of its best epoch is
   * in the record.
   */
  readonly latestState: StoredState;
}

/** Whether no trainer of this release has joined yet. The first one may have other results than the job has had. */
export function isUpgraded({ engine, plan }: JobState): boolean {
  return engine !== null && engine.release !== plan.release && !plan.isModelUnverified;
}
