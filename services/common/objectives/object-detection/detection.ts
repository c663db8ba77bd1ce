// The interface between mAP evaluation and the detection tasks: boxes, keypoints, instance masks, and action segments
// (treated as boxes of equal height).

import type { Tally } from '../../evaluation/totals.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes, LabelledBox } from '../label.ts';
import type { Answered, GridSize, Outputs } from '../objective.ts';
import { type Judged, judged } from './match-boxes.ts';
import type { FoundObject } from './places.ts';

/** Defines how a task's detections are decoded and matched. */
export interface Detection {
  /** The word for one detected item, such as `object`. */
  readonly noun: string;
  /** The minimum number of outputs per cell in addition to the class logits. */
  readonly edges: number;
  /** The index of 0.5 among the IoU thresholds. */
  readonly half: number;
  /** The default confidence threshold. */
  readonly shownMin: number;
  /** Matches a prediction to its label. It may add task-specific metrics to `part`. */
  judge(answered: Answered<Boxes>, network: Outputs, part: Tally): Judgement;
  /** Computes the metrics from each class's AP at each IoU threshold. */
  figures(precisions: readonly (readonly number[])[]): object;
}

export interface Judgement {
  /** Each class's matched detections and number of ground-truth objects. */
  readonly classes: readonly { readonly found: readonly Judged[]; readonly objects: number }[];
  /** Returns the detections to display at a confidence threshold, in model input pixels. */
  shown(scoreMin: number): readonly LabelledBox[];
}

interface ByBoxes {
  /** The number of outputs per cell in addition to the class logits. */
  readonly edges: number;
  /** Decodes detections in descending confidence. `isOneThing` selects class-agnostic NMS. */
  objectsIn(answer: Float32Array, grid: GridSize, isOneThing?: boolean): FoundObject[];
  /** The IoU thresholds for matching. */
  readonly overlaps: readonly number[];
}

/** Matches by box IoU, separately for each class. */
export function byBoxes({ edges, objectsIn, overlaps }: ByBoxes): Pick<Detection, 'edges' | 'half' | 'judge'> {
  const judge: Detection['judge'] = ({ label: { boxes: truths, width, height }, outputs: answer }, network) => {
    const grid = gridOf(network.grid);
    const found = objectsIn(answer, grid).map(({ label, score, box: [x, y, across, down] }) => {
      return { label, score, box: [x * width, y * height, across * width, down * height] as const };
    });
    const classes = Array.from({ length: network.outputs - edges }, (_, label) => {
      const own = truths
        .filter((one) => one.label === label)
        .map(({ isIgnored, edges: [left, top, right, bottom] }) => ({
          isIgnored,
          box: [left, top, right - left, bottom - top] as const,
        }));
      const ofClass = found.filter((one) => one.label === label);
      return { found: judged(ofClass, own, overlaps), objects: own.filter(({ isIgnored }) => !isIgnored).length };
    });
    const shown = (scoreMin: number) =>
      objectsIn(answer, grid, true)
        .filter(({ score }) => score >= scoreMin)
        .map(({ label, box: [x, y, across, down] }) => {
          const edges = [x * width, y * height, (x + across) * width, (y + down) * height] as const;
          return { label, edges, isIgnored: false };
        });
    return { classes, shown };
  };
  return { edges, half: overlaps.indexOf(0.5), judge };
}
