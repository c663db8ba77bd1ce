// Types of the metrics and measurements shared by a job's events and its report.

import type { PerSplit, SetName } from '@thaw/common/data/manifest.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';

/** The metrics of an evaluation. Those other than `loss` and `count` depend on the task. */
export interface Metrics {
  readonly loss: number;
  readonly count: number;
  readonly [metric: string]: number;
}

/** Classification metrics. With more than five classes, there is also `top5` (top-5 accuracy). */
export interface ClassifierMetrics extends Metrics {
  readonly accuracy: number;
  /** Mean recall over the classes that have samples. */
  readonly balancedAccuracy: number;
  /** F1, mean over the classes that occur or are predicted. */
  readonly macroF1: number;
  /** Area under the ROC curve, one-vs-rest, macro-averaged. */
  readonly auc: number;
}

export interface ClassMetrics {
  readonly precision: number;
  readonly recall: number;
  readonly f1: number;
  /** Number of samples of the class. `predicted` counts its predictions, and is absent if not recorded. */
  readonly support: number;
  readonly predicted?: number;
}

export interface EpochRecord {
  readonly epoch: number;
  readonly steps: number;
  readonly loss: number;
  /** The L2 and L2-SP regularization term, which `loss` includes. */
  readonly penalty: number;
  /** Training accuracy; absent for tasks that have none. */
  readonly accuracy?: number;
  readonly learningRate: number;
  /** Steps without an optimizer update, because of non-finite values or a total sample weight of 0. */
  readonly stepsSkipped: number;
  readonly trainSeconds: number;
  readonly seconds: StepParts;
  /** All-reduce bytes sent and received in the epoch, summed over the trainers. */
  readonly reducedBytes: number;
  /** The mean TFLOP/s of the GPUs that finished the epoch, including their waits; absent on CPUs. */
  readonly tflopsPerGpu?: number;
  readonly stateDigest: string;
  readonly validation: Metrics | null;
  /** Metrics on the previous task; absent without retention. */
  readonly retention?: Retention;
}

/** Seconds that the parts of a step took, each the largest over the members. */
export interface StepParts {
  readonly data: number;
  readonly features: number;
  readonly compute: number;
  /** The gradient all-reduce. */
  readonly exchange: number;
  /** The optimizer update. */
  readonly apply: number;
}

/** Metrics on the pretrained model's previous task, which measure catastrophic forgetting. */
export interface Retention {
  readonly accuracy: number;
  readonly loss: number;
  /** The accuracy before training minus the current accuracy; negative if it improved. */
  readonly drop: number;
}

/**
 * Why a stage was rolled back: it exceeded retention.maxDrop, or its best epoch was worse than the previous stage's.
 */
export interface RolledBack {
  /** The drop in the previous task's accuracy, and its limit; both absent if the stage was only worse. */
  readonly drop?: number;
  readonly maxDrop?: number;
  /** The job-global number of the restored epoch; null for the pretrained weights. */
  readonly toEpoch: number | null;
}

/** An attempt at a stage that was abandoned, because its learning rate was too high. */
export interface StageRestart {
  /** The attempt's last step. */
  readonly step: number;
  /** The attempt's number of steps. */
  readonly steps: number;
  /** The loss at the attempt's start. */
  readonly initialLoss: number;
  /** The loss that caused the restart, on the latest training samples or on the validation subset. Absent if it diverged. */
  readonly loss?: number | undefined;
  /** The attempt's peak learning rate. */
  readonly learningRate: number;
  /** The next attempt's peak learning rate. */
  readonly nextLearningRate: number;
}

export interface Ranking {
  readonly samples: number;
  /** Blocks in unfreezing order. */
  readonly blocks: readonly RankedBlock[];
}

/** Euclidean norms of a block's mean gradient over all samples and of its weights, and their ratio. */
export interface RankedBlock {
  readonly block: string;
  readonly gradient: number;
  readonly weights: number;
  readonly ratio: number;
}

/** The temperature that divides the logits, fitted on the validation set with the chosen weights. */
export interface Calibration {
  readonly temperature: number;
  /** How many validation samples the temperature was fitted on; without any it is 1. */
  readonly samples: number;
}

export interface BadSamples {
  readonly counts: PerSplit<number>;
  /** The number of counted samples whose objects became readable again. Absent if there are none. */
  readonly recovered?: Partial<PerSplit<number>>;
  /** The first bad samples. A long list is truncated. */
  readonly listed: readonly ListedBadSample[];
}

interface ListedBadSample {
  readonly split: SetName;
  readonly id: string;
  readonly reason: string;
  /** Both are set if the sample's object is unavailable: its index in the split, and the step from which no trainer used it. */
  readonly index?: number;
  readonly skippedFromStep?: number;
  /** The job's step when the object was readable again. */
  readonly recoveredAtStep?: number;
}

/** The cross-validated result of a linear probe on one candidate's features. */
export interface HeadScore extends HeadCandidate {
  /** Accuracy, or for tags the mean average precision. */
  readonly score: number;
}

/** The result of a head search. */
export interface ChosenHead extends HeadCandidate {
  /** The number of samples that were scored. */
  readonly samples: number;
  /** All candidates, the default first. */
  readonly candidates: readonly HeadScore[];
}
