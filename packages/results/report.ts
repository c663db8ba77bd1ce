// The format of report.json: a run's settings, history and metrics. Fields are only ever added; `version` changes if a
// field's meaning changes.

import type { DataReading } from '@thaw/common/data/data-reading.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { Correction } from '@thaw/job/corrections.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';
import type {
  BadSamples,
  Calibration,
  ChosenHead,
  ClassifierMetrics,
  EpochRecord,
  Metrics,
  Ranking,
  Retention,
  RolledBack,
  StageRestart,
} from '@thaw/tasks/evaluation/measurements.ts';
import type {
  CalibrationBin,
  ClassDetails,
  TestDetails,
  TrivialBaseline,
  Uncertainty,
} from '@thaw/tasks/evaluation/test-details.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import type { ActivitySeconds } from './activities.ts';

export interface Report {
  /** The version of this format. */
  readonly version: 1;
  /** The `thaw --version` of the build that finished the run, if it recorded that. */
  readonly thawVersion?: string;
  /** The job's task; absent in the oldest reports, which are all of image classification. */
  readonly task?: TaskName;
  /** The job's name. */
  readonly name: string;
  /** The unique ID of the run. */
  readonly uid: string;
  /** A hash of the job's settings, model and dataset. */
  readonly jobDigest: string;
  /** A hash of the dataset's manifest. */
  readonly dataDigest: string;
  /** A hash of the model before training. */
  readonly modelDigest: string;
  /** The files downloaded from the Hugging Face Hub; absent for other sources. */
  readonly pretrained?: PretrainedFiles;
  /** A hash of the trained weights. Runs with equal digests have bitwise identical weights. */
  readonly weightsDigest: string;
  /** The job's `train.seed`. */
  readonly seed: number;
  /** The loss function and its parameters. */
  readonly loss: Loss;
  /** The compute engine, its versions and the hardware that the run started on, or was last allowed to change to. */
  readonly engineClass: EngineClass__Output;
  /** A hash of the outputs of the determinism check. */
  readonly probeDigest: string;
  /** Set if the run was resumed on an engine with different results, so that its weights are not reproducible. */
  readonly engineChange?: EngineChange;
  /** The settings that were changed when the run was resumed. The job file alone does not reproduce such a run. */
  readonly corrections?: readonly Correction[];
  /** The result of the compilation check; absent if the job does not compile. */
  readonly compilation?: CompileChoice;
  /** Warnings shown before training, one sentence each; absent if there were none. */
  readonly warnings?: readonly string[];
  /** How the dataset was read, if the run recorded that. */
  readonly reading?: DataReading;
  /** The job's `data.ignore`, which also applies to `thaw evaluate`. */
  readonly ignore?: readonly string[];
  /** The names of the trainers in the last trainer group. */
  readonly trainers: readonly string[];
  /** The job's `data.shards`. */
  readonly shards: number;
  /** The number of trainer groups formed during the job. */
  readonly generations: number;
  /** Steps that were applied over the whole job. */
  readonly steps: number;
  /** How many of `steps` belong to stages that were trained before this run. */
  readonly stepsReused: number;
  /** How often the run was resumed, and approximately how many steps were repeated; absent if it never was. */
  readonly resumes?: { readonly times: number; readonly stepsRedone: number };
  /** Duration of the job, excluding time while it was stopped. `training` excludes reused stages. */
  readonly seconds: { readonly total: number; readonly training: number };
  /**
   * Wall time by activity, from the coordinator's start to the export. Unlike `seconds.total`, it includes reading the
   * model and the dataset, and work that was repeated after a resume. Absent if the run has not recorded it.
   */
  readonly secondsByActivity?: ActivitySeconds;
  /** The stages in training order. */
  readonly stages: readonly StageReport[];
  /** The backbone's depth and the head's pooling; absent in jobs without a head search. */
  readonly head?: ChosenHead;
  /** The order in which blocks were unfrozen; absent in jobs without `ranked(n)`. */
  readonly ranking?: Ranking;
  /** The trained model's results on the test set. */
  readonly test: TestReport;
  /** The views per sample whose predictions are averaged in the test and in inference; absent for a single view. */
  readonly testViews?: TestViews;
  /** Test metrics of the pretrained model before training. Language models only. */
  readonly baseline?: Metrics;
  /** Whether the model replaces the served one, and why; absent in jobs that do not repeat. */
  readonly serving?: Serving;
  /** How a language model continues texts of the test set. */
  readonly completions?: readonly Completion[];
  /** The previous task before and after training. Per-epoch metrics are in `history`. Absent without retention. */
  readonly oldTask?: PreviousTaskReport;
  /** The number of samples in each split. */
  readonly samples: Readonly<Record<string, number>>;
  /** The samples that could not be read. */
  readonly badSamples: BadSamples;
  /**
   * The number of listed samples that were skipped because their files are missing, and the first few; absent if none.
   */
  readonly missingSamples?: MissingSamples;
  /** Feature cache statistics. They depend on the machine and on what earlier runs left in the disk cache. */
  readonly featureCache?: FeatureCacheReport;
  /** The job's custom column names, which also apply to tables passed for inference. */
  readonly columns?: ColumnNames;
  /** The job's `data.maxBadSamples`, which also applies to `thaw evaluate`; absent for the default. */
  readonly maxBadSamples?: number;
  /** The default output format of `thaw label`: the dataset's own annotation format. */
  readonly labelForm?: string;
  /** Video clips only: the upper quartile of the durations of up to 16 training clips, in seconds. */
  readonly clipSeconds?: number;
  /** Why the model may be useless; absent if it clearly beats the trivial baseline. */
  readonly concerns?: readonly Concern[];
  /** The change most likely to improve the model, based on the run's metrics; absent if they suggest none. */
  readonly advice?: Advice;
  /** Near-duplicate samples across splits; absent for texts, whose near-duplicates are not in several splits. */
  readonly nearDuplicates?: SplitCheck;
  /** The search for wrong labels in all splits. Classifiers only. */
  readonly labelReview?: LabelReview;
}

export interface LabelReview {
  /** Why no sample was scored. Only `scored`, `suspicious` and `listed` are then present too. */
  readonly skipped?: string;
  /** The number of scored samples in each split. */
  readonly scored: Readonly<Record<string, number>>;
  /** The number of samples for which the probe prefers another class than the label. */
  readonly suspicious: number;
  /** The most suspicious of those samples, in order. */
  readonly listed: readonly SuspiciousLabel[];
  /** The file name of the table with all samples, in the output folder. */
  readonly table?: string;
  /** Set if the table has only the samples' IDs, so that a job cannot train on it. */
  readonly hasOnlyIds?: true;
}

export interface SuspiciousLabel {
  readonly split: SplitName;
  readonly id: string;
  readonly label: string;
  /** The class that the probe prefers. */
  readonly suggestion: string;
  /** The probe's score for the label, minus that for the best other class. A clearly wrong label has about -1. */
  readonly margin: number;
}

/** A prompt and the model's continuation before and after training. */
export interface Completion {
  readonly prompt: string;
  readonly before: string;
  readonly after: string;
}

export interface EngineChange {
  /** The first step that is not reproducible. */
  readonly step: number;
  /** How the two engines differ. */
  readonly reason: string;
}

export interface Advice {
  /** The observation in the metrics that motivates the advice. */
  readonly reason: string;
  /** Suggested arguments for `thaw run --set`; absent if no field would help. */
  readonly set?: readonly string[];
}

export interface MissingSamples {
  readonly count: number;
  readonly listed: readonly string[];
}

export interface PretrainedFiles {
  /** The model's source without a revision: `hf:OWNER/NAME`. */
  readonly source: string;
  readonly commit: string;
  /** The license identifier on the Hub: `apache-2.0`. */
  readonly licence: string | null;
  /** The downloaded files; `sha256` is hexadecimal. */
  readonly files: readonly { readonly name: string; readonly sha256: string }[];
}

export interface StageReport {
  readonly name: string;
  /** The number of training samples. Set for a head stage on a part of the data, and for `full-head`. */
  readonly trainSamples?: number;
  readonly steps: number;
  readonly epochs: number;
  /** Why the stage ended. */
  readonly ended: string;
  /** Why the stage was rolled back; absent if it was not. */
  readonly rolledBack?: RolledBack;
  /** The attempts that were abandoned because of their learning rate; `steps` and `history` exclude them. */
  readonly restarts?: readonly StageRestart[];
  /** Validation metrics of the initial model, in a stage that is compared with it. */
  readonly start?: Metrics;
  readonly seconds: number;
  /**
   * The earlier run that trained this stage and supplied its times and history; null if this run trained it.
   * `trainedAt` is in ISO 8601.
   */
  readonly reused: { readonly job: string; readonly uid: string; readonly trainedAt: string } | null;
  /** The stage's best epoch, and the value of the metric that selected it. */
  readonly best: { readonly epoch: number; readonly metric: string; readonly value: number };
  /** Validation metrics at the stage's best epoch. */
  readonly validation: Metrics | null;
  /** The stage's result in the main validation metric, if the run has recorded it. */
  readonly gain?: StageGain;
  /** One record per epoch. */
  readonly history: readonly EpochRecord[];
}

export interface StageGain {
  /** The first metric other than the loss that a stage monitors, otherwise the task's main metric. */
  readonly metric: string;
  /** The metric's value at the stage's best epoch. */
  readonly value: number;
  /** `value` minus that of `start`, or else of the last earlier stage that was not rolled back; null if there is no such stage. */
  readonly change: number | null;
}

/** The trained model's test results. Each metric of the task is an additional field (metric-text.ts). */
export interface TestReport extends TestDetails {
  readonly loss: number;
  /** The number of tested samples. If it is 0, the model was not tested, and no metric has a meaning. */
  readonly count: number;
  readonly accuracy?: number;
  /** The epoch whose weights were tested and exported. */
  readonly epoch: number;
  readonly badSamples: number;
  /** With `data.split.official`: the number of test samples that are related to training samples; absent if none is. */
  readonly leaked?: number;
  /** Metrics after temperature scaling; absent in jobs without output.calibrate. */
  readonly calibrated?: CalibratedReport;
  /** Confidence intervals of the metrics. Absent if no test sample could be read. */
  readonly uncertainty?: Uncertainty;
  /** The test metric of a predictor that ignores its input. */
  readonly trivialBaseline?: TrivialBaseline;
  /** The loss of uniform probabilities; absent if the task or the loss has none. */
  readonly chanceLoss?: number;
}

export interface Concern {
  /** `withinNoise`: the metric is better than the baseline, but its confidence interval includes the baseline. */
  readonly kind: 'noBetterThanBaseline' | 'withinNoise' | 'lossWorseThanChance' | 'leakyOfficialSplit';
  readonly reason: string;
}

export type ClassifierTest = TestReport & ClassDetails;

/** The test with its per-class details; null if the task has none. */
export function classifierTest<T extends TestDetails>(test: T): (T & ClassDetails) | null {
  return test.perClass === undefined ? null : (test as T & ClassDetails);
}

export interface CalibratedReport extends Calibration {
  /** Test cross-entropy before temperature scaling. All other test metrics are also computed before scaling. */
  readonly crossEntropyBefore: number;
  readonly crossEntropyAfter: number;
  readonly calibration: readonly CalibrationBin[];
  /** Expected calibration error on the test set, without the temperature. */
  readonly errorBefore: number;
  readonly errorAfter: number;
}

export interface PreviousTaskReport {
  readonly before: ClassifierMetrics;
  /** The previous task with the weights that were tested and exported. */
  readonly after: Retention | null;
  /** The job's maximum allowed drop; null if the previous task was only monitored. */
  readonly maxDrop: number | null;
  readonly onExceed: 'stop' | 'rollback';
}

export interface FeatureCacheReport {
  /** Samples whose frozen layers ran. */
  readonly computed: number;
  /** Cache hits beyond each entry's first use. Each one saved a computation. */
  readonly read: number;
  /** Cache hits in memory. `fromDisk` counts those on disk. */
  readonly fromMemory: number;
  readonly fromDisk: number;
  /** How often features were computed for a single use because no cache tier had room. */
  readonly misses: number;
  /** Damaged entries on disk, which were computed again. */
  readonly corrupt: number;
  /** The peak number of bytes in the memory of all trainers together. */
  readonly memoryBytes: number;
  readonly writtenBytes: number;
  /** Estimated seconds saved over all trainers: `read` x (measured compute time - read time per sample). */
  readonly savedSeconds: number;
  /** Samples recomputed only to verify disk cache entries; not included in `computed`. */
  readonly proved: number;
  /** Whether trainers chose to read or recompute the features that an earlier process cached on disk. */
  readonly choices: readonly LevelChoice[];
}

/** Trainers that made the same choice for one cache boundary, and their mean times per sample. */
export interface LevelChoice {
  readonly level: string;
  readonly chosen: 'read' | 'compute';
  /** Whether the features on disk differed bitwise from the engine's. */
  readonly otherBits: boolean;
  /** How many times this choice was made. */
  readonly times: number;
  readonly readSeconds: number;
  readonly computeSeconds: number;
}

export interface SplitCheck {
  /** Number of samples compared: all readable ones. */
  readonly compared: Readonly<Record<SplitName, number>>;
  /** Samples of each split that are near-duplicates of a training sample. */
  readonly found: { readonly validation: number; readonly test: number };
  /** Set if they were left out of validation and the test. */
  readonly areLeftOut?: true;
  /** The near-duplicates in the test set, most similar first. A long list is truncated. */
  readonly listed: readonly NearDuplicate[];
}

export interface NearDuplicate {
  readonly set: 'validation' | 'test';
  readonly id: string;
  readonly other: { readonly set: SplitName; readonly id: string };
  /** Similarity of the two samples; 1 for an exact copy. */
  readonly likeness: number;
}

/** Whether the model from a run of a recurring job is served. */
export interface Serving {
  /** Whether this run's model is served from now on. */
  readonly isServed: boolean;
  /** The reason, as a sentence with the metrics. */
  readonly reason: string;
  /** The run that was served before, and the metrics of its model on this run's test set, if it could be tested. */
  readonly before?: { readonly run: string; readonly test?: Metrics };
}
