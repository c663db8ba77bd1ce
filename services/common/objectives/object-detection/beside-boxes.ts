// Shared code for objectives that extend the detector with masks or keypoints. Each grid cell has the detector's
// outputs followed by extra channels. A target has the detector's targets for all cells, followed by the extra targets.

import type * as tf from '@tensorflow/tfjs-core';
import { invariant } from '../../errors/thaw-error.ts';
import type { Ops } from '../../layers/layer-kind.ts';
import { movedBoxes } from '../../modalities/moved-labels.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes, LabelledBox } from '../label.ts';
import type { Answered, Batch, GridSize, Outputs } from '../objective.ts';
import type { Judgement } from './detection.ts';
import type { Finder, FoundBox } from './found-boxes.ts';
import { lossesOfBoxes } from './losses.ts';
import { type Judged, judgedBy, overlaps, type Truth } from './match-boxes.ts';
import { objectsIn, type PlacedObject, targetNumbers } from './places.ts';

/** The number of extra channels per grid cell. */
export interface More {
  readonly outputs: number;
  readonly targets: number;
}

export function wholeTargetSize({ outputs, grid }: Outputs, more: More): number {
  const { height, width } = gridOf(grid);
  return height * width * (targetNumbers(outputs - more.outputs - 4) + more.targets);
}

/** The detector's part of a target, and the rest. */
export function splitTarget(row: Float32Array, { height, width }: GridSize, more: More): [Float32Array, Float32Array] {
  const first = row.length - height * width * more.targets;
  return [row.subarray(0, first), row.subarray(first)];
}

export interface SplitBatch {
  /** The detector's loss of each sample. */
  readonly ofBoxes: tf.Tensor;
  /** The other outputs: [samples, height, width, more.outputs]. */
  readonly outputs: tf.Tensor;
  /** The other targets: [samples, height * width * more.targets]. */
  readonly targets: tf.Tensor;
}

export function splitBatch(ops: Ops, { outputs, targets }: Batch, more: More, gamma: number): SplitBatch {
  const [samples = 0, height = 0, width = 0, numbers = 0] = outputs.shape;
  const others = height * width * more.targets;
  const [ownOutputs, otherOutputs] = ops.split(outputs, [numbers - more.outputs, more.outputs], 3);
  const [ownTargets, otherTargets] = ops.split(targets, [targets.size / samples - others, others], 1);
  return {
    ofBoxes: lossesOfBoxes(ops, { outputs: ownOutputs as tf.Tensor, targets: ownTargets as tf.Tensor }, gamma),
    outputs: otherOutputs as tf.Tensor,
    targets: otherTargets as tf.Tensor,
  };
}

export interface SplitAnswer {
  /** The detections after NMS, in descending confidence. */
  readonly objects: readonly PlacedObject[];
  /** The extra outputs: [cells, more.outputs]. */
  readonly rest: Float32Array;
}

export function splitAnswer(answer: Float32Array, grid: GridSize, more: More): SplitAnswer {
  const places = grid.height * grid.width;
  const numbers = answer.length / places;
  const own = numbers - more.outputs;
  const [ofBoxes, rest] = [new Float32Array(places * own), new Float32Array(places * more.outputs)];
  for (let place = 0; place < places; place++) {
    ofBoxes.set(answer.subarray(place * numbers, place * numbers + own), place * own);
    rest.set(answer.subarray(place * numbers + own, (place + 1) * numbers), place * more.outputs);
  }
  return { objects: objectsIn(ofBoxes, grid, true), rest };
}

/** Defines how detections are matched to the ground truth, in original image coordinates. */
export interface Measure {
  /** Maximum detections per class and image. */
  readonly foundMax: number;
  /** Whether and how an object is ignored. */
  truthOf(object: LabelledBox): Truth;
  /** Returns the similarity (IoU or OKS) of a detection and a ground-truth object, from 0 to 1. */
  overlapOf(found: LabelledBox, truth: LabelledBox): number;
}

/** Matches one image's detections to the ground truth, class by class. */
export function judgedObjects(
  found: readonly FoundBox[],
  truths: readonly LabelledBox[],
  { foundMax, truthOf, overlapOf }: Measure,
): { readonly found: readonly Judged[]; readonly objects: number }[] {
  const classes = 1 + [...found, ...truths].reduce((most, { label }) => Math.max(most, label), -1);
  return Array.from({ length: classes }, (_, label) => {
    const own = truths.filter((one) => one.label === label).map((object) => ({ object, ...truthOf(object) }));
    const ofClass = found.filter((one) => one.label === label);
    return {
      found: judgedBy(ofClass, own, { at: overlaps, foundMax, overlapOf: (one, { object }) => overlapOf(one, object) }),
      objects: own.filter(({ isIgnored }) => !isIgnored).length,
    };
  });
}

interface InPicture extends Judgement {
  readonly found: readonly FoundBox[];
  readonly truths: readonly LabelledBox[];
}

/** Evaluates exactly the detections that `thaw predict --score 0` prints, so that users can reproduce the metrics. */
export function judgeInPicture(
  { label: { original }, outputs }: Answered<Boxes>,
  network: Outputs,
  { find, measure }: { readonly find: Finder; readonly measure: Measure },
): InPicture {
  invariant(original !== undefined, 'a label has its original annotations');
  const { width, height, placement, boxes: truths } = original;
  const found = find(outputs, { ...network, size: { width, height }, placement }, 0);
  return {
    found,
    truths,
    classes: judgedObjects(found, truths, measure),
    shown: (scoreMin) =>
      movedBoxes(
        found.filter(({ score }) => score >= scoreMin),
        placement,
      ).boxes,
  };
}
