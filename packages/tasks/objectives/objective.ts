// An objective defines a learning task, such as classification. Each has a folder with its losses, evaluation metrics
// and prediction format. Tensor operations are passed as an argument, so the coordinator can plan and evaluate without
// loading them.

import type * as tf from '@tensorflow/tfjs-core';
import type { Column, NumberColumn } from '@thaw/common/data/columns.ts';
import type { ChunkedVideo, SplitName } from '@thaw/common/data/manifest.ts';
import type { InputTransform, SampleSize } from '@thaw/common/labels/affine.ts';
import type { Annotations } from '@thaw/common/labels/annotations.ts';
import type { ContextWindow, Label } from '@thaw/common/labels/label.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import type { Quote } from '@thaw/common/text/quote-around.ts';
import type { HeadLayer } from '@thaw/graph/head.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { Loss, OutputScale, OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { z } from 'zod';
import type { EvaluationSums } from '../evaluation/evaluation-sums.ts';
import type { Metrics } from '../evaluation/measurements.ts';
import type { SparseCounts } from '../evaluation/sparse-counts.ts';
import type { TestDetails, TrivialBaseline } from '../evaluation/test-details.ts';
import type { Tally } from '../evaluation/totals.ts';
import type { PredictedSegment } from './action-detection/action-segment.ts';
import type { Suggestion } from './suggestion.ts';
import type { Word } from './token-classification/decode-entities.ts';

/** A learning task. `L` is the label type, which task-independent code treats as opaque. */
export interface Objective<L extends Label = Label> {
  readonly labels: LabelKind;
  /** The schemas of `spec.train.loss` by key. The first is the default. */
  readonly losses: Readonly<Record<string, z.ZodType>>;
  /**
   * The evaluation metrics other than the loss. The first is the main metric. A name has the same meaning in every
   * objective.
   */
  readonly metrics: Readonly<Record<string, Metric>>;
  /** Returns the model's output layers. */
  output(labels: TrainingLabels, loss: Loss): readonly HeadLayer[];
  /** Head defaults for dense prediction tasks; absent for tasks with one prediction per sample. */
  readonly grid?: DenseHeadDefaults;
  /**
   * The default early-stopping rule for a stage without a length or rule of its own. If absent, the loss is monitored.
   */
  readonly plateau?: { readonly metric: string; readonly patience: number };
  /** Set if the default head is one linear layer on standardized features (job/linear-probe.ts). */
  readonly linearProbe?: LinearProbe<L>;
  readonly learning: Learning<L>;
  readonly evaluation: Evaluation<L>;
  readonly predictions: PredictionFormat;
}

export interface LinearProbe<L extends Label = Label> {
  /** Returns the positions that have a target, if the head predicts one per token. */
  labeledPositions?(label: L): readonly number[];
}

export interface DenseHeadDefaults {
  /** Maximum output stride, in input pixels per grid cell. */
  readonly stride: number;
  /** The default micro-batch size. */
  readonly microBatch: number;
  /** The head layers that preserve the grid, by their job file names. */
  readonly layers: readonly string[];
  /** Returns the default head. `isOfTokens` is true for transformer features, which have a global receptive field. */
  head(isOfTokens: boolean): readonly HeadChoice[];
}

export interface Metric {
  /** The display name, as in "validation accuracy". */
  readonly title: string;
  /** A short explanation below the value in the report; absent if the title is enough. */
  readonly about?: string;
  readonly better: 'less' | 'more';
  readonly shown: 'percent' | 'number';
  /** Set if the metric is at most 1 but has no lower bound. Otherwise it is from 0 to 1, or positive if less is better. */
  readonly mayBeNegative?: true;
  /** Set if some jobs lack the metric, so it cannot be monitored. */
  readonly isOptional?: true;
}

/** Labels of the training set. */
export interface TrainingLabels {
  /** Class names in index order; empty for regression. */
  readonly names: readonly string[];
  /** Each sample's class index or regression target. */
  readonly values: NumberColumn;
  readonly skeleton?: Skeleton | undefined;
}

/** The part of an objective that trainers compute. */
export interface Learning<L extends Label = Label> {
  /** Returns the model's output activation or final layer kind. Losses use its input where that is more accurate. */
  outputActivation(loss: Loss): string;
  /** Returns the number of target values per sample. The default is the number of model outputs. */
  targetSize?(model: OutputSpec, loss?: Loss): number;
  /**
   * Adds a weighted label to a target, [targetSize]. A mixup or CutMix target combines two labels. Absent if the input
   * itself is the target.
   */
  addTarget?(row: Float32Array, label: L, part: TargetPart): void;
  /**
   * Returns the token positions that contribute to the loss, if not all do. Logits are computed only there, because
   * each position may have 50,000 of them.
   */
  lossPositions?(label: L): readonly number[];
  /** Returns the matcher for a loss whose targets depend on the model's outputs. It replaces addTarget(). */
  matcher?(loss: Loss, model: OutputSpec): TargetMatcher<L> | null;
  /** Returns a sample's relative weight in the training loss. The default is 1. */
  weightOf?(label: L): number;
  /** The loss of each sample: [samples]. */
  losses(ops: Ops, batch: Batch, loss: Loss): tf.Tensor;
  /**
   * Converts probabilities back to logits, for the loss of an averaged prediction. Absent if predictions are not
   * averaged.
   */
  logitsOf?(probabilities: Float32Array, loss: Loss): Float32Array;
  /**
   * Returns whether a prediction is correct, for training accuracy. `logits` is the input of the output activation.
   * Absent if accuracy does not apply.
   */
  isCorrect?(logits: Float32Array, label: L): boolean;
  /**
   * Set if evaluation reduces each sequence to one metric, because the full output may have 50,000 probabilities per
   * position.
   */
  readonly perToken?: PerTokenLoss;
}

/**
 * Defines a sequence's loss and metric as means over positions, so that an engine can process the positions in chunks.
 */
export interface PerTokenLoss {
  /** Returns the target token at each predicted position, flattened over the batch: [positions]. */
  tokens(ops: Ops, truth: GroundTruth): tf.Tensor1D;
  /** Returns the loss, [positions], for any chunk of logits, [positions, vocabulary]. */
  loss(ops: Ops, logits: tf.Tensor, tokens: tf.Tensor1D): tf.Tensor;
  /** Like loss(), for the metric. */
  metric(ops: Ops, logits: tf.Tensor, tokens: tf.Tensor1D): tf.Tensor;
  /** Averages per-position values for each sample: [samples]. */
  mean(ops: Ops, values: tf.Tensor, truth: GroundTruth): tf.Tensor;
}

export interface TargetMatcher<L extends Label = Label> {
  /** The number of target values per sample. */
  readonly targetSize: number;
  /** Writes the targets of samples whose losses are normalized together. */
  write(samples: readonly MatchedSample<L>[]): void;
}

export interface MatchedSample<L extends Label = Label> {
  readonly label: L;
  readonly output: Float32Array;
  /** Initially zero: [targetSize]. */
  readonly target: Float32Array;
}

/** The ground truth of a batch. */
export type GroundTruth = Pick<Batch, 'targets' | 'lossPositions'>;

/** The mixing weight and output layout with which a label is added to a target. */
export interface TargetPart extends Pick<OutputSpec, 'grid' | 'skeleton'> {
  /** The label's mixing weight; 1 for an unmixed sample. */
  readonly share: number;
  /** The job's loss, for an objective whose losses have different targets. */
  readonly loss?: Loss;
  readonly scale: OutputScale;
}

export interface Batch extends Pick<OutputSpec, 'skeleton'> {
  /**
   * The input of the output activation: [samples, outputs], or [samples, height, width, outputs] for dense prediction.
   */
  readonly outputs: tf.Tensor;
  /** The targets: [samples, targetSize]. */
  readonly targets: tf.Tensor;
  /**
   * The positions that `outputs` covers, for objectives with lossPositions(). Outputs are then [samples, positions, …].
   */
  readonly lossPositions?: LossPositions | undefined;
}

/** The selected positions of each sample, padded with repeats to the same count. */
export interface LossPositions {
  /** Indices into the flattened batch: [samples * positions]. */
  readonly at: tf.Tensor1D;
  /** 1 for a position that contributes to the loss, and 0 for padding: [samples, positions]. */
  readonly count: tf.Tensor2D;
}

/**
 * Defines a task's evaluation. A split is divided into parts, each a subset of its samples that one trainer evaluates.
 * The coordinator adds the parts' totals and computes the metrics.
 */
export interface Evaluation<L extends Label = Label> {
  /** Creates a trainer's accumulator. It uses only integers, so sums do not depend on which trainer computes a part. */
  accumulator(request: EvaluationRequest): Accumulator<L>;
  /** Validates a trainer's totals. Returns a problem phrased to follow the trainer's name, or null. */
  problem(evaluated: Evaluated__Output, expected: Expected): string | null;
  /** Tunes a decision threshold per label on the validation set. Multi-label tasks only. */
  thresholds?(sums: EvaluationSums, model: OutputSpec): readonly number[];
  /** The score below which a detection is dropped, or a classifier's prediction is unknown. */
  readonly confidenceThreshold?: {
    /** The threshold of a model that stores none. */
    readonly fallback: number;
    /** No threshold is tuned on fewer validation samples. */
    readonly samplesMin?: number;
    /** Tunes the threshold on the validation set. Returns undefined if that set supports none. */
    tune(sums: EvaluationSums): number | undefined;
  };
  metrics(sums: EvaluationSums, model: OutputSpec): Metrics;
  /** The main metric's name, if it is the proportion of correct samples. Its confidence interval needs no jackknife. */
  readonly proportion?: string;
  /** Scores the best prediction that ignores the input. Absent, or undefined, if there is none to compare with. */
  trivialBaseline?(sums: EvaluationSums, tested: TestedSamples): TrivialBaseline | undefined;
  /** Returns the loss of uniform probabilities, or undefined if the loss is not a cross-entropy. */
  chanceLoss?(loss: Loss, model: OutputSpec): number | undefined;
  /** Converts the sums to another output scale. Absent if no sum depends on the scale. */
  atScale?(sums: EvaluationSums, scales: { readonly from: OutputScale; readonly to: OutputScale }): EvaluationSums;
  /** Returns the test details for report.json, other than the metrics. */
  details(sums: EvaluationSums, tested: TestedSamples): TestDetails;
}

export interface EvaluationRequest extends OutputSpec {
  /** Whether the metrics count whole videos instead of their chunks. */
  readonly isByVideo?: boolean | undefined;
  /** Additional temperatures at which to compute the cross-entropy; empty except during calibration. */
  readonly temperatures: readonly number[];
  /** Whether this is the test set, for which the report needs more detail. */
  readonly isTest: boolean;
  /** Whether thresholds are tuned on this evaluation. */
  readonly isForThresholds?: boolean | undefined;
  /** The size of the whole split, across all trainers. */
  readonly samples: number;
}

/** The values that a trainer's reported totals are validated against. */
export type Expected = Pick<EvaluationRequest, 'outputs' | 'temperatures' | 'samples'>;

export interface Accumulator<L extends Label = Label> {
  /** Adds a prediction to the totals of its part. Throws NonFinite. */
  add(part: Tally, evaluated: EvaluatedSample<L>): void;
  /** Adds the sliding-window prediction for a whole video, whose chunks add() receives. Absent if it is not needed. */
  addVideo?(part: Tally, video: EvaluatedVideo): void;
  /** Returns the histograms that are accumulated per trainer instead of per part, such as the scores for ROC AUC. */
  counts(): Readonly<Record<string, { cells: number[]; counts: number[] } & SparseCounts>>;
}

export interface EvaluatedSample<L extends Label = Label> {
  /** The sample's index in the split. */
  readonly sample: number;
  readonly label: L;
  readonly loss: number;
  /** The activated output, [outputs] or [height, width, outputs]; or the per-sequence metric for language models. */
  readonly outputs: Float32Array;
}

export interface EvaluatedVideo extends ChunkedVideo {
  /** The outputs of all time steps: [time steps, outputs]. */
  readonly outputs: Float32Array;
}

export interface TestedSamples extends OutputSpec {
  /** Set if the sums come from the models of several folds. */
  readonly isPooled?: true;
  /** Class names. */
  readonly names: readonly string[];
  /** Sample IDs by index. */
  readonly ids: Pick<Column<string>, 'at'>;
  /** The samples' packed annotations, if the task has any. */
  readonly regions?: Pick<Column<Uint8Array>, 'at'>;
  /** The per-class sample counts of each split, if known. */
  readonly samples?: Readonly<Record<SplitName, readonly number[]>>;
}

export interface PredictionFormat {
  /** Set if the model generates text, and so is used with `thaw generate` instead of `thaw predict`. */
  readonly isGenerative?: true;
  /** Describes the output. It completes the model card's sentence "The output is". */
  readonly output: string;
  /**
   * Python postprocessing code for the model card; absent if the output needs none. The card replaces the default of a
   * `score_min` parameter with the model's confidence threshold.
   */
  readonly code?: string;
  /** Replacements for `output` and `code`, for losses that change how the output is decoded. */
  readonly byLoss?: Readonly<Record<string, { readonly output?: string; readonly code: string }>>;
  /** Table column headings: one pair for the top prediction, and one for the runners-up. */
  readonly headings: readonly (readonly [prediction: string, score: string])[];
  /** Set if every entry of a prediction must be shown, as in multi-label classification. */
  readonly showsAll?: true;
  /**
   * Formats one sample's prediction. `context` is required for predictions with coordinates. Throws NonFinite with the
   * sample's name.
   */
  format(
    sample: string,
    outputs: Float32Array,
    names: readonly string[],
    context?: PredictionContext,
  ): FormattedPrediction;
  /**
   * Returns a pre-annotation for an output that format() has accepted. Absent if the model gives no confidence, or no
   * labeling tool supports the task.
   */
  suggest?(outputs: Float32Array, names: readonly string[], context?: PredictionContext): Suggestion;
  /** Returns the predicted annotations, for drawing. Absent if predictions have no coordinates. */
  found?(outputs: Float32Array, context: PredictionContext): Annotations;
}

export interface PredictionContext extends OutputSpec {
  /** Height and width of the sample. */
  readonly size: SampleSize;
  /** The transform to model input coordinates, used to map predictions back to the original sample. */
  readonly placement: InputTransform;
  /** The words of a text, with the token positions of their predictions. */
  readonly words?: readonly Word[];
  /** The windows of a question's context, whose outputs are concatenated. */
  readonly windows?: readonly ContextWindow[];
  /** The confidence threshold, from 0 to 1, for tasks with scores. */
  readonly scoreMin?: number | undefined;
}

export interface FormattedPrediction {
  /** The fields that `thaw predict --json` prints with the sample's name. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** Table cells for the prediction, best first. */
  readonly shown: readonly (readonly [prediction: string, score: string])[];
  /** The highest score below the confidence threshold; present only if no detection reaches the threshold. */
  readonly bestScore?: number;
  /** Set if a classifier's most probable class is below its confidence threshold. */
  readonly isUnknown?: true;
  /** For extractive question answering: the question, and one line of context around the answer. */
  readonly quote?: { readonly question: string } & Quote;
  /** The predicted action segments, for the video timeline. */
  readonly moments?: readonly PredictedSegment[];
}
