// The immutable description of a job for the coordinator's core, computed before training: the number of shards, and
// each stage's length and rules. It contains no tensors or sample data.

import type { BadSampleLimit } from '@thaw/common/data/bad-sample-limit.ts';
import type { ClassSizes } from '@thaw/common/data/class-counts.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import type { PerSplit, SplitName } from '@thaw/common/data/manifest.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { HeadSearch } from '@thaw/graph/head-search/candidates.ts';
import type { OutputScale } from '@thaw/graph/output-spec.ts';
import { type AdvanceRule, type SampleLimit, stageSamples } from '@thaw/schedule/resolved-stage.ts';
import type { ThroughputUnit } from '@thaw/tasks/modalities/modality.ts';
import type { Correction } from './corrections.ts';

export interface JobPlan extends BadSampleLimit {
  readonly name: string;
  /** The release of Thaw that has made this plan. */
  readonly release: string;
  readonly jobDigest: string;
  /** Digests of the blobs that a trainer fetches: the resolved job, the graph, the manifest, the weights. */
  readonly artifacts: PlanArtifacts;
  /** Digest of the settings that affect a stage's weights, other than the stages, samples and artifacts. */
  readonly facts: string;
  /** Digest of the samples: their IDs, contents and splits. */
  readonly dataDigest: string;
  /** Number of shards, called V elsewhere. */
  readonly shards: number;
  /** The job's task. */
  readonly task: TaskName;
  /**
   * Number of classes, or 1 for regression. The names are in the manifest, because the stored state must stay small.
   */
  readonly classes: number;
  /** Scale of the model's outputs, if any. */
  readonly scale?: OutputScale;
  /** The unit in which throughput is shown; absent means samples. */
  readonly pace?: ThroughputUnit;
  /** Initial number of trainers. It can be changed while the job runs. */
  readonly replicas: number;
  /** Fewest trainers to train with; while there are fewer, training waits. */
  readonly trainersMin: number;
  readonly trainersMax: number;
  /** The most trainers that the coordinator advises. Default: `trainersMax`. */
  readonly autoscaleMax?: number;
  /** Set if the job starts with `trainersMin` trainers instead of waiting for all replicas. */
  readonly startsEarly?: true;
  /** Set if no trainer may be idle, even if a stage would be faster on fewer. */
  readonly usesAllTrainers?: true;
  /** The number of chunks of the extraction pass. Without any, the pass is skipped. */
  readonly chunks?: number;
  /** The number of test samples that the pass reads, if it leaves out most of them. */
  readonly checkedTestSamples?: number;
  /** Absent if the backbone's depth and the head are fixed. */
  readonly headSearch?: HeadSearchPlan;
  /** Set once the estimates are those of the model that the head search has chosen. */
  readonly isReplanned?: true;
  readonly stages: readonly StagePlan[];
  /** Each stage's estimated training time on 1, 2, … trainers. Absent in CPU jobs. */
  readonly stageSeconds?: readonly (readonly number[])[];
  /** For each stage, the GPU memory that caches must leave to training. Absent in CPU jobs. */
  readonly stageGpuBytes?: readonly number[];
  readonly samples: PerSplit<number>;
  /** The windows of long videos; absent if the model processes whole samples. */
  readonly windows?: WindowCounts;
  /** Basis of the remaining-time estimate; absent for GPUs and engines of unknown speed. */
  readonly usualTimes?: EstimatedTimes;
  /** Takes the place of `usualTimes` in a running job on GPUs or on another engine. Measurements calibrate it. */
  readonly engineTimes?: EstimatedTimes;
  /** Number of samples in each class, for the event log; absent without classes. */
  readonly classSizes?: ClassSizes;
  /** Number of fixed partitions into which each split is divided for evaluation (data/evaluation-parts.ts). */
  readonly parts: { readonly validation: number; readonly test: number; readonly retention?: number };
  /** Number of listed samples that are left out because their files are missing; absent when there are none. */
  readonly missingSamples?: number;
  /** How the dataset was read. */
  readonly reading?: DataReading;
  /** Which weights are exported: those of the last stage's best epoch, or the final ones. */
  readonly weights: 'best' | 'last';
  /** Seconds between checkpoints within an epoch. */
  readonly snapshotSeconds: number;
  /** Maximum bytes per chunk when the training state is transferred to a trainer that lacks it. */
  readonly transferPartBytes: number;
  /**
   * The calibration fitted on the validation set after training: thresholds, or temperature scaling followed by any
   * thresholds. Absent if the job needs neither.
   */
  readonly calibrate?: 'temperature' | 'thresholds';
  /** A sentence on the time that unfreezing takes, and how to skip it. */
  readonly costNote?: string;
  /** Warnings for the user, one sentence each. */
  readonly warnings?: readonly string[];
  /** Rules for the previous task's accuracy; absent in jobs that do not measure it. */
  readonly retention?: RetentionPlan;
  /**
   * Tokenized prefixes of some test texts. A language model generates continuations for them before and after training.
   */
  readonly prompts?: readonly (readonly number[])[];
  /** The baseline for a run of a recurring job; absent in other jobs. */
  readonly repeat?: RepeatPlan;
  /** Where this run pauses, to be resumed later; absent if it runs to completion. */
  readonly pause?: PausePoint;
  /** Set if a stage has `onWorse: keep`, so a language model is exported even if its test loss has risen. */
  readonly keepsWorseModel?: true;
  /** Set by `--finish`: the run ends where it has stopped. */
  readonly isToFinish?: true;
  /** With `--finish`: the last epoch that was shown as the best. It is repeated if the checkpoint precedes it. */
  readonly shownBestEpoch?: number;
  /** With `--finish`: why the samples cannot be read. The model is then exported without a test. */
  readonly lacksSamples?: string;
  /** Set if only the determinism check can show that the pretrained model is the one that the run started with. */
  readonly isModelUnverified?: true;
  /** The settings that resumes have changed, oldest first. */
  readonly corrections?: readonly Correction[];
  /** For each stage, how to lower its learning rate if it diverges; null if no field sets it. */
  readonly lowerRates?: readonly (string | null)[];
  /** The same after one restart of the stage, and after two. */
  readonly restartedLowerRates?: readonly (readonly (string | null)[])[];
  /** On a cluster: what became of an earlier job with the same name. */
  readonly earlierJob?: EarlierJob;
  /** Set by `--allow-engine-change`: the run may continue on an engine with different results. */
  readonly allowsEngineChange?: true;
}

/** The fields that depend on the model's size, and affect no weights. */
export type RunEstimates = Pick<JobPlan, 'usualTimes' | 'engineTimes' | 'stageSeconds' | 'stageGpuBytes' | 'costNote'>;

/** The pods without GPUs that make a job's compact copies. */
export interface PreprocessingPlan {
  readonly pods: number;
  /** One pod's default requests. */
  readonly cores: number;
  readonly memoryBytes: number;
  readonly scratchBytes: number;
  readonly samples: number;
  readonly chunks: number;
  /** The estimated wall time with all pods. */
  readonly seconds: number;
  /** The cores on which one trainer would probably make the copies. */
  readonly trainerCores: number;
  /** The time without progress after which the trainers take over, and its extension during an outage of the bucket. */
  readonly timeoutSeconds: number;
  readonly bucketRetrySeconds: number;
}

export interface EarlierJob {
  readonly isResumed: boolean;
  /** The step after which it was resumed, once its checkpoint has been read. */
  readonly step?: number;
  /** Why it was not resumed, or the warnings of its resume. */
  readonly notes: readonly string[];
}

export interface HeadSearchPlan extends HeadSearch {
  /** The number of samples that the search reads, and of the chunks in which their features are extracted. */
  readonly samples: number;
  readonly chunks: number;
}

/** Number of video windows in each split. Samples overlap, and a shared window counts once. */
export interface WindowCounts extends Readonly<Record<SplitName, number>> {
  /** Windows per sample. */
  readonly ofSample: number;
  /** Duration of a window. */
  readonly seconds: number;
}

/** Estimated seconds that parts of the job take on one typical trainer. */
export interface EstimatedTimes {
  readonly stages: readonly {
    /** Feature extraction: one pass over the data through the stage's frozen prefix. */
    readonly passSeconds: number;
    /** One shard's part of a step. */
    readonly shardSeconds: number;
    /** One validation from cached features. */
    readonly validationSeconds?: number;
  }[];
  readonly testSeconds: number;
  /** The part of the test that remains if its features are cached. */
  readonly cachedTestSeconds?: number;
  /** The first stage's frozen layers on one sample or window, with which a measured speed is compared. */
  readonly rowSeconds?: number;
  /** Downloading, decoding and storing in the extraction pass, which limit a GPU. Its speed does not change them. */
  readonly inputSeconds?: number;
  /** The host's time for each shard of a step, which does not depend on the speed of matrix multiplications. */
  readonly shardOverheadSeconds?: number;
  readonly exportSeconds?: number;
  /** The determinism check before training. */
  readonly probeSeconds?: number;
}

/** The point at which a sweep trial stops training, to be compared with the other trials. */
export interface PausePoint {
  /** The first stage whose epochs count. Earlier stages are trained completely. */
  readonly stage: number;
  /** Number of epochs after which the run stops. It also stops before the test. */
  readonly epochs: number;
  /**
   * The validation metric by which trials are compared. If it is set, as on a cluster, the run is suspended at the
   * pause point. If it is absent, the run ends at the pause point.
   */
  readonly comparedBy?: string;
}

/** The settings and baseline of one run of a recurring job. */
export interface RepeatPlan {
  readonly serve: 'ifBetter' | 'always';
  /** The metric that compares runs. If it is the loss, the task's main metric takes precedence. */
  readonly metric: string;
  /** The run that was served when this one started; absent for the first run. */
  readonly served?: ServedRun;
}

export interface ServedRun {
  readonly run: string;
  /** Why the served model cannot be tested in this run; absent if it can. */
  readonly unlike?: string;
  /** The served model's per-label decision thresholds; absent for tasks without thresholds. */
  readonly thresholds?: readonly number[];
}

export interface RetentionPlan {
  /** Number of classes of the source model's own classifier. */
  readonly classes: number;
  /**
   * Largest allowed drop of the previous task's accuracy, 0 to 1; a stage that exceeds it ends. Null only measures it.
   */
  readonly maxDrop: number | null;
  /** Whether a stage that exceeds the drop keeps its best earlier epoch or is rolled back. */
  readonly onExceed: 'stop' | 'rollback';
}

export interface PlanArtifacts {
  readonly job: string;
  readonly graph: string;
  /** The source model with its original classifier; absent in jobs that do not evaluate the previous task. */
  readonly previousGraph?: string;
  readonly manifest: string;
  readonly weights: readonly string[];
  /** The trained tensors of the served model, as a state; absent where there is none to test. */
  readonly served?: string;
  readonly earlierPrints?: string;
  /** Folder that the manifest's relative paths start from. */
  readonly dataRoot: string;
  /** The folder or bucket of `trainers.cache.shared`; absent if features are shared through the coordinator's cache. */
  readonly sharedFolder?: string;
}

export interface StagePlan {
  readonly name: string;
  /** Digest of this stage's own settings that affect its weights. */
  readonly facts: string;
  /** Like `facts`, but without the length and stopping rules; see epochSettingsDigest() for when it is absent. */
  readonly epochFacts?: string;
  readonly stepsPerEpoch: number;
  /** Upper bound on the stage's steps; its last epoch may be a short one. */
  readonly steps: number;
  /** Steps per all-reduce; absent if it is 1. */
  readonly localSteps?: number;
  readonly accumulatesGradients?: true;
  /** Absent if the stage has the job's shards. */
  readonly shards?: number;
  /** Set if every epoch reads the compact copies, which trainers then fetch during the stage before. */
  readonly streamsCopies?: true;
  readonly advanceOn: AdvanceRule | null;
  /** The validation metric that decides which epoch of the stage is best. */
  readonly metric: string;
  readonly optimizerState: 'keep' | 'reset';
  readonly onEnter: 'continue' | 'restoreBest';
  /** Set where the stage is undone if its best epoch is worse than that of the stage before. */
  readonly onWorse?: 'rollback' | 'rollbackTies';
  /** Set if `onWorse` compares the stage with its initial model, which is validated first. */
  readonly validatesStart?: true;
  /** Absent if the stage never restarts. */
  readonly rateCheck?: RateCheckPlan;
  /** Number of top-ranked blocks that the stage trains; absent without `ranked(n)`. */
  readonly ranked?: number;
  /** Absent if the stage is validated only after each epoch. */
  readonly subset?: SubsetPlan;
  /** The samples of a stage that reads a part of the data, and the number of parts of its validation. */
  readonly sampleLimit?: SampleLimit & { readonly validationParts: number };
  /** Set for a last stage that runs only if the stage before it is rolled back. */
  readonly isFallback?: true;
}

/**
 * Whether Thaw never chooses or advises local steps for the stage (ADR 53). Only the LoRA stage of a video job has a rate
 * check, because its learning rate is close to the highest stable one.
 */
export function prefersSynchronousSteps({ rateCheck }: StagePlan): boolean {
  return rateCheck !== undefined;
}

/** Checks of the training loss, all before the end of the stage's first epoch. */
export interface RateCheckPlan {
  /** The steps that measure the initial loss, and those of each later check. Both are multiples of the local steps. */
  readonly initialSteps: number;
  readonly everySteps: number;
  /** No check follows more steps than this. */
  readonly withinSteps: number;
  /** The stage's peak learning rate before any restart. */
  readonly learningRate: number;
  /** The loss of a collapsed model, which predicts the labels' frequencies. Absent for losses other than cross-entropy. */
  readonly labelEntropy?: number;
}

/** Validation within an epoch, on a fixed subset of the validation set. */
export interface SubsetPlan {
  /** Counted from each epoch's start. A multiple of the local steps. */
  readonly everySteps: number;
  readonly samples: number;
  readonly parts: number;
}

export function epochsOf({ steps, stepsPerEpoch }: StagePlan): number {
  return Math.ceil(steps / stepsPerEpoch);
}

/** Steps of one epoch of a stage; only the last one may be short. */
export function stepsInEpoch(stage: StagePlan, epochInStage: number): number {
  return Math.min(stage.stepsPerEpoch, stage.steps - epochInStage * stage.stepsPerEpoch);
}

/** Upper bound on the steps of the whole job. */
export function totalSteps({ stages }: Pick<JobPlan, 'stages'>): number {
  return stages.reduce((sum, { steps }) => sum + steps, 0);
}

/** For events and reports: the training samples of a stage that reads a part of them, and of its fallback. */
export function describedSamples(
  { samples }: Pick<JobPlan, 'samples'>,
  stage?: StagePlan,
): { readonly trainSamples?: number } {
  return stage?.sampleLimit || stage?.isFallback ? { trainSamples: stageSamples(samples, stage).train } : {};
}
