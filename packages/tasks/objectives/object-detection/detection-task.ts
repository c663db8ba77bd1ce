// The interface between mAP evaluation and the detection tasks: boxes, keypoints, instance masks, and action segments
// (treated as boxes of equal height).

import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import type { GridSize, OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Tally } from '../../evaluation/totals.ts';
import { gridOf } from '../grid-of.ts';
import type { EvaluatedSample, EvaluatedVideo } from '../objective.ts';
import type { DetectedObject } from './fcos.ts';
import { type GroundTruthBox, type MatchedDetection, matchBoxes } from './match-boxes.ts';
import { type PredictedBox, printedBox, toOriginalImage } from './predictions.ts';

/** Defines how a task's detections are decoded and matched. */
export interface DetectionTask {
  /** The word for one detected item, such as `object`. */
  readonly noun: string;
  /** The minimum number of outputs per cell in addition to the class logits. */
  readonly edges: number;
  /** The index of 0.5 among the IoU thresholds. */
  readonly iou50Index: number;
  /** The confidence threshold of a model that stores none. */
  readonly defaultConfidenceThreshold: number;
  /** Set if that threshold suits all of the task's models, so that a small validation set should move it only partly. */
  readonly shrinksThreshold?: true;
  /** Matches a prediction to its label. It may add task-specific metrics to `part`. */
  match(evaluated: EvaluatedSample<Boxes>, model: OutputSpec, part: Tally): SampleMatches;
  /** Matches the output of `thaw predict` for a whole video. Absent if samples are not chunks of videos. */
  matchVideo?(video: EvaluatedVideo, model: OutputSpec): Omit<SampleMatches, 'shown'>;
  /** Selects the IoU thresholds that mAP averages from one class's APs. The default is all of them. */
  averaged?(precisions: readonly number[]): readonly number[];
  /** Computes the metrics from each class's AP at each IoU threshold. */
  metrics(precisions: readonly (readonly number[])[]): object;
}

/** One class's matched detections and number of ground-truth objects. */
export interface ClassMatches {
  readonly found: readonly MatchedDetection[];
  readonly objects: number;
}

export interface SampleMatches {
  /** The matches that mAP counts, by class. */
  readonly classes: readonly ClassMatches[];
  /** Returns the matches of the output of `thaw predict --score 0`, by class. The first IoU threshold is 0.5. */
  predicted(): readonly ClassMatches[];
  /** Returns the detections to display at a confidence threshold, in model input pixels. */
  shown(scoreMin: number): readonly PredictedBox[];
}

interface BoxMatchingOptions {
  /** The number of outputs per cell in addition to the class logits. */
  readonly edges: number;
  /** Decodes detections in descending confidence. `isClassAgnostic` selects class-agnostic NMS, if the task has it. */
  decode(output: Float32Array, grid: GridSize, isClassAgnostic?: boolean): DetectedObject[];
  /** The IoU thresholds for matching. */
  readonly iouThresholds: readonly number[];
}

/** Matches by box IoU, separately for each class. */
export function boxIouMatching({
  edges,
  decode,
  iouThresholds,
}: BoxMatchingOptions): Pick<DetectionTask, 'edges' | 'iou50Index' | 'match'> {
  const match: DetectionTask['match'] = (
    { label: { boxes: truths, width, height, original }, outputs: output },
    model,
  ) => {
    const grid = gridOf(model.grid);
    const found = decode(output, grid).map(({ label, score, box: [x, y, boxWidth, boxHeight] }) => {
      return { label, score, box: [x * width, y * height, boxWidth * width, boxHeight * height] as const };
    });
    const classes = Array.from({ length: model.outputs - edges }, (_, label) => {
      const classTruths = truthsOfClass(truths, label);
      const classDetections = found.filter((one) => one.label === label);
      return {
        found: matchBoxes(classDetections, classTruths, iouThresholds),
        objects: classTruths.filter(({ isIgnored }) => !isIgnored).length,
      };
    });
    const shown = (scoreMin: number) =>
      decode(output, grid, true)
        .filter(({ score }) => score >= scoreMin)
        .map(({ label, score, box: [x, y, boxWidth, boxHeight] }) => {
          const edges = [x * width, y * height, (x + boxWidth) * width, (y + boxHeight) * height] as const;
          return { label, score, edges, isIgnored: false };
        });
    const predicted = () => {
      if (!original) return matchPredictedBoxes(shown(0), truths);
      const context = { ...model, size: original, placement: original.placement };
      return matchPredictedBoxes(
        decode(output, grid, true).map((one) => toOriginalImage(one, context)),
        original.boxes,
      );
    };
    return { classes, predicted, shown };
  };
  return { edges, iou50Index: iouThresholds.indexOf(0.5), match };
}

/**
 * Matches boxes with the rounded coordinates that `thaw predict` prints. `at` are the IoU thresholds, and `limit` is the
 * maximum number of boxes per class.
 */
export function matchPredictedBoxes(
  found: readonly PredictedBox[],
  truths: readonly LabeledBox[],
  { at = [0.5], limit = found.length }: { readonly at?: readonly number[]; readonly limit?: number } = {},
): ClassMatches[] {
  const classes = 1 + [...found, ...truths].reduce((most, { label }) => Math.max(most, label), -1);
  return Array.from({ length: classes }, (_, label) => {
    const classTruths = truthsOfClass(truths, label);
    const boxes = found.filter((one) => one.label === label).map((one) => ({ score: one.score, box: printedBox(one) }));
    return {
      found: matchBoxes(boxes, classTruths, at, limit),
      objects: classTruths.filter(({ isIgnored }) => !isIgnored).length,
    };
  });
}

function truthsOfClass(truths: readonly LabeledBox[], label: number): GroundTruthBox[] {
  return truths
    .filter((one) => one.label === label)
    .map(({ isIgnored, edges: [left, top, right, bottom] }) => ({
      isIgnored,
      box: [left, top, right - left, bottom - top],
    }));
}
