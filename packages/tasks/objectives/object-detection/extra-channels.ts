// Shared code for objectives that extend the detector with masks or keypoints. Each grid cell has the detector's
// outputs followed by extra channels. A target has the detector's targets for all cells, followed by the extra targets.

import type * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Boxes, LabeledBox } from '@thaw/common/labels/label.ts';
import { transformBoxes } from '@thaw/common/labels/transform-annotations.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { GridSize, OutputSpec } from '@thaw/graph/output-spec.ts';
import { gridOf } from '../grid-of.ts';
import type { Batch, EvaluatedSample } from '../objective.ts';
import type { SampleMatches } from './detection-task.ts';
import { type CellDetection, decodeObjects, targetChannels } from './fcos.ts';
import { detectionLosses } from './losses.ts';
import { type GroundTruthFlags, iouThresholds, type MatchedDetection, matchDetections } from './match-boxes.ts';
import type { ObjectDecoder, PredictedBox } from './predictions.ts';

/** The number of extra channels per grid cell. */
export interface ExtraChannels {
  readonly outputs: number;
  readonly targets: number;
}

export function wholeTargetSize({ outputs, grid }: OutputSpec, extra: ExtraChannels): number {
  const { height, width } = gridOf(grid);
  return height * width * (targetChannels(outputs - extra.outputs - 4) + extra.targets);
}

/** The detector's part of a target, and the rest. */
export function splitTarget(
  row: Float32Array,
  { height, width }: GridSize,
  extra: ExtraChannels,
): [Float32Array, Float32Array] {
  const first = row.length - height * width * extra.targets;
  return [row.subarray(0, first), row.subarray(first)];
}

export interface SplitBatch {
  /** The detector's loss of each sample. */
  readonly ofBoxes: tf.Tensor;
  /** The mask or keypoint outputs: [samples, height, width, extra outputs]. */
  readonly outputs: tf.Tensor;
  /** The mask or keypoint targets: [samples, height * width * extra targets]. */
  readonly targets: tf.Tensor;
}

export function splitBatch(ops: Ops, { outputs, targets }: Batch, extra: ExtraChannels, gamma: number): SplitBatch {
  const [samples = 0, height = 0, width = 0, channels = 0] = outputs.shape;
  const others = height * width * extra.targets;
  const [detectorOutputs, otherOutputs] = ops.split(outputs, [channels - extra.outputs, extra.outputs], 3);
  const [detectorTargets, otherTargets] = ops.split(targets, [targets.size / samples - others, others], 1);
  return {
    ofBoxes: detectionLosses(
      ops,
      { outputs: detectorOutputs as tf.Tensor, targets: detectorTargets as tf.Tensor },
      gamma,
    ),
    outputs: otherOutputs as tf.Tensor,
    targets: otherTargets as tf.Tensor,
  };
}

export interface SplitOutput {
  /** The detections after NMS, in descending confidence. */
  readonly objects: readonly CellDetection[];
  /** The mask or keypoint outputs: [cells, extra outputs]. */
  readonly rest: Float32Array;
}

export function splitOutput(output: Float32Array, grid: GridSize, extra: ExtraChannels): SplitOutput {
  const cells = grid.height * grid.width;
  const channels = output.length / cells;
  const boxChannels = channels - extra.outputs;
  const [boxOutputs, rest] = [new Float32Array(cells * boxChannels), new Float32Array(cells * extra.outputs)];
  for (let cell = 0; cell < cells; cell++) {
    boxOutputs.set(output.subarray(cell * channels, cell * channels + boxChannels), cell * boxChannels);
    rest.set(output.subarray(cell * channels + boxChannels, (cell + 1) * channels), cell * extra.outputs);
  }
  return { objects: decodeObjects(boxOutputs, grid, true), rest };
}

/** Defines how detections are matched to the ground truth, in original image coordinates. */
export interface MatchMeasure {
  /** Maximum detections per class and image. */
  readonly detectionsMax: number;
  /** Whether and how an object is ignored. */
  truthOf(object: LabeledBox): GroundTruthFlags;
  /** Returns the similarity (IoU or OKS) of a detection and a ground-truth object, from 0 to 1. */
  similarityOf(found: LabeledBox, truth: LabeledBox): number;
}

/** Matches one image's detections to the ground truth, class by class. */
export function matchObjects(
  found: readonly PredictedBox[],
  truths: readonly LabeledBox[],
  { detectionsMax, truthOf, similarityOf }: MatchMeasure,
): { readonly found: readonly MatchedDetection[]; readonly objects: number }[] {
  const classes = 1 + [...found, ...truths].reduce((most, { label }) => Math.max(most, label), -1);
  return Array.from({ length: classes }, (_, label) => {
    const classTruths = truths.filter((one) => one.label === label).map((object) => ({ object, ...truthOf(object) }));
    const classDetections = found.filter((one) => one.label === label);
    return {
      found: matchDetections(classDetections, classTruths, {
        at: iouThresholds,
        detectionsMax,
        similarityOf: (one, { object }) => similarityOf(one, object),
      }),
      objects: classTruths.filter(({ isIgnored }) => !isIgnored).length,
    };
  });
}

export interface OriginalImageMatches extends SampleMatches {
  readonly found: readonly PredictedBox[];
  readonly truths: readonly LabeledBox[];
}

/** Evaluates exactly the detections that `thaw predict --score 0` prints, so that users can reproduce the metrics. */
export function matchInOriginalImage(
  { label: { original }, outputs }: EvaluatedSample<Boxes>,
  model: OutputSpec,
  { find, measure }: { readonly find: ObjectDecoder; readonly measure: MatchMeasure },
): OriginalImageMatches {
  invariant(original !== undefined, 'a label has its original annotations');
  const { width, height, placement, boxes: truths } = original;
  const found = find(outputs, { ...model, size: { width, height }, placement }, 0);
  return {
    found,
    truths,
    classes: matchObjects(found, truths, measure),
    predicted: () => matchObjects(found, truths, { ...measure, detectionsMax: found.length }),
    shown: (scoreMin) =>
      found
        .filter(({ score }) => score >= scoreMin)
        .flatMap((one) => transformBoxes([one], placement).boxes.map((box) => ({ ...box, score: one.score }))),
  };
}
