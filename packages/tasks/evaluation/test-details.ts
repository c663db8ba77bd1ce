// The details of a test result that objectives compute. They are part of report.json, so fields are only ever added.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { none } from '@thaw/common/text/number-text.ts';
import type { ClassMetrics } from './measurements.ts';

/** Test results other than scalar metrics. The fields depend on the task. */
export interface TestDetails extends Partial<ClassDetails> {
  /** The worst mistakes, the worst first, at most 24. */
  readonly worstMistakes: readonly WorstMistake[];
  readonly tables?: readonly MetricTable[];
  /** Detectors only: the quality of the output of `thaw predict`. */
  readonly operatingPoint?: OperatingPoint;
  /** Classifiers only: the probability below which a prediction is unknown, and the number of such test samples. */
  readonly unknown?: { readonly threshold: number; readonly count: number };
  /** Detectors only: at most 101 points of the precision-recall curve, in descending threshold. */
  readonly precisionRecall?: readonly CurvePoint[];
}

export type Interval = readonly [low: number, high: number];

export interface Uncertainty {
  readonly level: 0.95;
  readonly method: 'wilson' | 'jackknife';
  /** The number of independent test units: samples, questions, or whole videos in action detection. */
  readonly units: number;
  /** Confidence intervals by metric name; empty if there are too few units to estimate them. */
  readonly intervals: Readonly<Record<string, Interval>>;
}

/** The test metric of a predictor that ignores its input. */
export interface TrivialBaseline {
  /** A phrase that follows "no better than", such as `always predicting "cat"`. */
  readonly predictor: string;
  readonly metric: string;
  readonly value: number;
}

/** Precision and recall at a confidence threshold, pooled over the classes. A match needs an IoU or OKS of 0.5. */
export interface CurvePoint {
  readonly threshold: number;
  readonly precision: number;
  readonly recall: number;
}

export interface OperatingPoint {
  readonly threshold: number;
  /** Whether the threshold was chosen on the validation set. Otherwise it is the task's fallback. */
  readonly isTuned: boolean;
  /** Null without detections. */
  readonly precision: number | null;
  /** Null without labeled objects. */
  readonly recall: number | null;
  /** The numbers of labeled objects, detections and true positives. */
  readonly labeled: number;
  readonly predicted: number;
  readonly correct: number;
}

export interface ClassDetails extends Confusion {
  readonly perClass: readonly ReportedClass[];
  readonly classes: readonly string[];
  /** Ten confidence bins from 0 to 1, for the reliability diagram; empty if the trainers did not report them. */
  readonly calibration: readonly CalibrationBin[];
}

/** A table for the report's page and the terminal. */
export interface MetricTable {
  readonly title: string;
  readonly columns: readonly string[];
  /** The table's rows. Numbers are right-aligned. */
  readonly rows: readonly (readonly (string | number)[])[];
}

export interface ReportedClass extends ClassMetrics {
  readonly class: string;
  /** Number of samples of the class in each split; absent if the report did not record it. */
  readonly samples?: Readonly<Record<SplitName, number>>;
}

export interface WorstMistake {
  /** The sample's ID in the dataset. */
  readonly id: string;
  /** The ground truth, a class name or a number; absent if the sample has no label. */
  readonly truth?: string;
  readonly prediction?: string;
  /** Probability of the predicted class; absent where there are no classes. */
  readonly probability?: number;
  /** Metrics of this sample alone, where it has no label. */
  readonly figures?: Readonly<Record<string, number>>;
}

export interface CalibrationBin {
  readonly count: number;
  readonly correct: number;
  /** Mean probability of the predicted class; 0 without samples. */
  readonly confidence: number;
}

export interface Confusion {
  /** Rows are the truth, columns the prediction, in the order of the classes; empty with very many classes. */
  readonly confusion: readonly (readonly number[])[];
  /** The most frequently confused pairs of classes, in descending order. */
  readonly confusedPairs: readonly ConfusedPair[];
}

export interface ConfusedPair {
  /** Name of the true class; `prediction` is that of the predicted one. */
  readonly truth: string;
  readonly prediction: string;
  readonly count: number;
  /** The fraction of the true class's samples. */
  readonly share: number;
}

/** A ratio as a cell of a MetricTable. NaN and null mean that the ratio is undefined. */
export function metricCell(value: number | null | undefined): string | number {
  return typeof value === 'number' && !Number.isNaN(value) ? Number(value.toFixed(3)) : none;
}
