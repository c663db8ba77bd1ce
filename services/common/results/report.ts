// The form of report.json: what was run, how it went, and how good the result is. Fields are only ever added; `version`
// changes when a field gets another meaning.

import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';
import type { SplitName } from '../data/manifest.ts';
import type { ColumnNames, Loss } from '../job/resolved-job.ts';
import type { TestViews } from '../modalities/test-views.ts';
import type { Confusion } from '../objectives/classification/confused-pairs.ts';
import type { TaskName } from '../task-names.ts';
import type {
  BadSamples,
  Calibration,
  ClassifierMetrics,
  ClassMetrics,
  EpochRecord,
  Metrics,
  Ranking,
  Retention,
  RolledBack,
} from './figures.ts';

export interface Report {
  readonly version: 1;
  /** The job's task; absent in reports of 0.1.0, which were of image classification. */
  readonly task?: TaskName;
  readonly name: string;
  readonly uid: string;
  readonly jobDigest: string;
  readonly dataDigest: string;
  readonly modelDigest: string;
  /** What was taken from a hub of models; absent for other sources. */
  readonly pretrained?: PretrainedFiles;
  readonly weightsDigest: string;
  readonly seed: number;
  readonly loss: Loss;
  readonly engineClass: EngineClass__Output;
  readonly probeDigest: string;
  /** What the user was warned of before the start, a sentence each; absent without a warning. */
  readonly warnings?: readonly string[];
  readonly trainers: readonly string[];
  readonly shards: number;
  readonly generations: number;
  /** Steps that were applied over the whole job. */
  readonly steps: number;
  /** How many of `steps` belong to stages that were trained before this run. */
  readonly stepsReused: number;
  /**
   * How often the run was taken up again after a stop, and about how many steps that made be done twice; absent without
   * one.
   */
  readonly resumes?: { readonly times: number; readonly stepsRedone: number };
  /** Seconds that the job took, without the time in which it stood still; `training` leaves out reused stages. */
  readonly seconds: { readonly total: number; readonly training: number };
  readonly stages: readonly StageReport[];
  /** The order in which blocks thawed; absent in jobs that do not ask for it. */
  readonly ranking?: Ranking;
  readonly test: TestReport;
  /** The views of a sample whose answers the test averaged, as the finished model does; absent for one. */
  readonly testViews?: TestViews;
  /** Metrics of the test set before training, for language models, which can do their task from the start. */
  readonly baseline?: Metrics;
  /** Whether the model replaces the served one, and why; absent in jobs that do not repeat. */
  readonly serving?: Serving;
  /** How a language model continues texts of the test set. */
  readonly completions?: readonly Completion[];
  /** The previous task before and after training; each epoch's figures are in its history. Absent without retention. */
  readonly oldTask?: OldTaskReport;
  readonly samples: Readonly<Record<string, number>>;
  readonly badSamples: BadSamples;
  /**
   * Samples that the data lists and that were left out because they are not there: how many, and the first ones. Absent
   * without one.
   */
  readonly missingSamples?: MissingSamples;
  /** What the feature cache brought. Times depend on the machine, and what a disk held on the runs before. */
  readonly featureCache?: FeatureGain;
  /** The names of the data's columns, where the job names them: lists that the model is asked about may have the same. */
  readonly columns?: ColumnNames;
  /** What `thaw label` writes unless it is told otherwise: the form that the data's own labels have. */
  readonly labelForm?: string;
  /** What would improve the result most, by the run's own figures; absent where they say nothing. */
  readonly advice?: Advice;
  /** Near-duplicates in later sets of samples in earlier sets; absent where nobody looked. */
  readonly nearDuplicates?: SplitCheck;
}

/** A text's beginning, and how the model continues it before and after training. */
export interface Completion {
  readonly prompt: string;
  readonly before: string;
  readonly after: string;
}

export interface Advice {
  /** The reason for the advice: what the figures say. */
  readonly reason: string;
  /** Fields that would help, as `thaw run --set` takes them; absent where no field does. */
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
  /** The licence as the hub names it: `apache-2.0`. */
  readonly licence: string | null;
  /** The files that were taken; `sha256` is hexadecimal. */
  readonly files: readonly { readonly name: string; readonly sha256: string }[];
}

export interface StageReport {
  readonly name: string;
  readonly steps: number;
  readonly epochs: number;
  readonly ended: string;
  /** Why the stage was undone, so that nothing of it is in the result; absent for a stage that was not. */
  readonly rolledBack?: RolledBack;
  readonly seconds: number;
  /**
   * The run that has trained the stage, when it was another one; times and history are then from there. `trainedAt`:
   * ISO 8601.
   */
  readonly reused: { readonly job: string; readonly uid: string; readonly trainedAt: string } | null;
  readonly best: { readonly epoch: number; readonly metric: string; readonly value: number };
  /** Validation metrics at the stage's best epoch. */
  readonly validation: Metrics | null;
  readonly history: readonly EpochRecord[];
}

/** The test of the result. Beside these fields it has each metric of the task by its name (metric-text.ts). */
export interface TestReport extends TestDetails {
  readonly loss: number;
  readonly count: number;
  readonly accuracy?: number;
  /** The epoch whose weights were tested and exported. */
  readonly epoch: number;
  readonly badSamples: number;
  /** Figures with the temperature that predictions use; absent in jobs without output.calibrate. */
  readonly calibrated?: CalibratedReport;
}

/** What the test says beside its metrics. Which fields there are depends on what is learned. */
export interface TestDetails extends Partial<ClassDetails> {
  /** The worst mistakes, the worst first, at most 24. */
  readonly worstMistakes: readonly WorstMistake[];
  readonly tables?: readonly FigureTable[];
}

export interface ClassDetails extends Confusion {
  readonly perClass: readonly ReportedClass[];
  readonly classes: readonly string[];
  /** One entry for each tenth of the predicted class' probability, from 0 to 1; empty when the trainers did not say. */
  readonly calibration: readonly CalibrationCell[];
}

export type ClassifierTest = TestReport & ClassDetails;

/** The test with its details of classes; null where no classes were learned. */
export function classifierTest<T extends TestDetails>(test: T): (T & ClassDetails) | null {
  return test.perClass === undefined ? null : (test as T & ClassDetails);
}

/** A table for the report's page and the terminal. */
export interface FigureTable {
  readonly title: string;
  readonly columns: readonly string[];
  /** The table's rows; numbers stand at the right. */
  readonly rows: readonly (readonly (string | number)[])[];
}

export interface ReportedClass extends ClassMetrics {
  readonly class: string;
  /** How many samples of the class each set has; absent in reports from before they were counted. */
  readonly samples?: Readonly<Record<SplitName, number>>;
}

export interface WorstMistake {
  /** The sample's id in the data set. */
  readonly id: string;
  /** The right answer, a class name or a number; absent where the sample has no label. */
  readonly truth?: string;
  readonly prediction?: string;
  /** Probability of the predicted class; absent where there are no classes. */
  readonly probability?: number;
  /** Metrics of this sample alone, where it has no label. */
  readonly figures?: Readonly<Record<string, number>>;
}

export interface CalibratedReport extends Calibration {
  /** Cross-entropy on the test set without the temperature. Every other figure of the test is without it too. */
  readonly crossEntropyBefore: number;
  readonly crossEntropyAfter: number;
  readonly calibration: readonly CalibrationCell[];
  /** Expected calibration error on the test set, without the temperature. */
  readonly errorBefore: number;
  readonly errorAfter: number;
}

export interface CalibrationCell {
  readonly count: number;
  readonly correct: number;
  /** Mean probability of the predicted class; 0 without samples. */
  readonly confidence: number;
}

export interface OldTaskReport {
  readonly before: ClassifierMetrics;
  /** The previous task with the weights that were tested and exported. */
  readonly after: Retention | null;
  /** The largest drop that the job allows; null where the previous task was only watched. */
  readonly maxDrop: number | null;
  readonly onExceed: 'stop' | 'rollback';
}

export interface FeatureGain {
  /** Samples whose frozen layers ran. */
  readonly computed: number;
  /** How often a held row was used beyond the one use that it was computed for; each use spared a computation. */
  readonly read: number;
  /** How often a held row was used in all, by where it was held. */
  readonly fromMemory: number;
  readonly fromDisk: number;
  /** How often rows were computed for one use, because they fitted nowhere. */
  readonly misses: number;
  /** Damaged entries on disk, which were computed again. */
  readonly corrupt: number;
  /** Most bytes that all members together held in memory. */
  readonly memoryBytes: number;
  readonly writtenBytes: number;
  /**
   * Seconds that the cache saved over all members: read x (seconds of computing a sample - seconds of reading it), as
   * they measured them.
   */
  readonly savedSeconds: number;
  /** Samples that were computed only to compare rows on disk with; they are not among `computed`. */
  readonly proved: number;
  /** What members chose for rows that an earlier process left on disk. */
  readonly choices: readonly LevelChoice[];
}

/** Members that made the same choice for one boundary, and their mean times for a sample. */
export interface LevelChoice {
  readonly level: string;
  readonly chosen: 'read' | 'compute';
  /** Whether rows on disk had other bits than the engine computes. */
  readonly otherBits: boolean;
  readonly times: number;
  readonly readSeconds: number;
  readonly computeSeconds: number;
}

export interface SplitCheck {
  /**
   * How many samples were compared, evenly over each set: up to the limits, without those that are like too many
   * others, and those that cannot be opened.
   */
  readonly compared: Readonly<Record<SplitName, number>>;
  /** Samples of the set that are near-duplicates of one in an earlier set. */
  readonly found: { readonly validation: number; readonly test: number };
  /** The near-duplicates, the most alike first, at most nearDuplicatesListedMax. */
  readonly listed: readonly NearDuplicate[];
}

export interface NearDuplicate {
  readonly set: 'validation' | 'test';
  readonly id: string;
  readonly other: { readonly set: SplitName; readonly id: string };
  /** How alike the two samples are: 1 for a copy. */
  readonly likeness: number;
}

/** What has become of the model of a run of a job that repeats. */
export interface Serving {
  /** Whether this run's model is served from now on. */
  readonly isServed: boolean;
  /** Why, in a sentence with the figures. */
  readonly reason: string;
  /** The run that was served before, and the figures of its model on this run's test set, if it could be tested. */
  readonly before?: { readonly run: string; readonly test?: Metrics };
}
