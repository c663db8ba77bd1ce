// The interface between mAP evaluation and the detection tasks: boxes, keypoints, instance masks, and action segments
// (treated as boxes of equal height).

import type { Tally } from '../../evaluation/totals.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes, LabeledBox } from '../label.ts';
import type { EvaluatedSample, GridSize, OutputSpec } from '../objective.ts';
import type { DetectedObject } from './fcos.ts';
import { type MatchedDetection, matchBoxes } from './match-boxes.ts';

/** Defines how a task's detections are decoded and matched. */
export interface DetectionTask {
  /** The word for one detected item, such as `object`. */
  readonly noun: string;
  /** The minimum number of outputs per cell in addition to the class logits. */
  readonly edges: number;
  /** The index of 0.5 among the IoU thresholds. */
  readonly iou50Index: number;
  /** The default confidence threshold. */
  readonly defaultConfidenceThreshold: number;
  /** Matches a prediction to its label. It may add task-specific metrics to `part`. */
  match(evaluated: EvaluatedSample<Boxes>, model: OutputSpec, part: Tally): SampleMatches;
  /** Computes the metrics from each class's AP at each IoU threshold. */
  metrics(precisions: readonly (readonly number[])[]): object;
}

export interface SampleMatches {
  /** Each class's matched detections and number of ground-truth objects. */
  readonly classes: readonly { readonly found: readonly MatchedDetection[]; readonly objects: number }[];
  /** Returns the detections to display at a confidence threshold, in model input pixels. */
  shown(scoreMin: number): readonly LabeledBox[];
}

interface BoxMatchingOptions {
  /** The number of outputs per cell in addition to the class logits. */
  readonly edges: number;
  /** Decodes detections in descending confidence. `isClassAgnostic` selects class-agnostic NMS. */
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
  const match: DetectionTask['match'] = ({ label: { boxes: truths, width, height }, outputs: output }, model) => {
    const grid = gridOf(model.grid);
    const found = decode(output, grid).map(({ label, score, box: [x, y, boxWidth, boxHeight] }) => {
      return { label, score, box: [x * width, y * height, boxWidth * width, boxHeight * height] as const };
    });
    const classes = Array.from({ length: model.outputs - edges }, (_, label) => {
      const classTruths = truths
        .filter((one) => one.label === label)
        .map(({ isIgnored, edges: [left, top, right, bottom] }) => ({
          isIgnored,
          box: [left, top, right - left, bottom - top] as const,
        }));
      const classDetections = found.filter((one) => one.label === label);
      return {
        found: matchBoxes(classDetections, classTruths, iouThresholds),
        objects: classTruths.filter(({ isIgnored }) => !isIgnored).length,
      };
    });
    const shown = (scoreMin: number) =>
      decode(output, grid, true)
        .filter(({ score }) => score >= scoreMin)
        .map(({ label, box: [x, y, boxWidth, boxHeight] }) => {
          const edges = [x * width, y * height, (x + boxWidth) * width, (y + boxHeight) * height] as const;
          return { label, edges, isIgnored: false };
        });
    return { classes, shown };
  };
  return { edges, iou50Index: iouThresholds.indexOf(0.5), match };
}
