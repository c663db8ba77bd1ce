// Decodes bounding boxes for prediction output, in original image coordinates and after class-agnostic NMS.

import type { LabeledBox } from '@thaw/common/labels/label.ts';
import { boxToOriginal } from '@thaw/common/labels/transform-annotations.ts';
import { requireFiniteOutputs } from '../finite-outputs.ts';
import { gridOf } from '../grid-of.ts';
import type { PredictionContext, PredictionFormat } from '../objective.ts';
import { decodeDetections } from './decode-detections.ts';
import type { DetectedObject } from './fcos.ts';
import type { Box } from './match-boxes.ts';

/** The confidence threshold of a model that stores none. */
export const defaultConfidenceThreshold = 0.4;

export interface PredictedBox extends LabeledBox {
  /** The confidence, from 0 to 1. */
  readonly score: number;
}

/** Returns the detections with at least `scoreMin`, in descending confidence. */
export function decodeBoxes(outputs: Float32Array, context: PredictionContext, scoreMin: number): PredictedBox[] {
  return decodeDetections(outputs, gridOf(context.grid), true)
    .filter(({ score }) => score >= scoreMin)
    .map((object) => toOriginalImage(object, context));
}

/** Maps a detection from normalized input coordinates to original image pixels. */
export function toOriginalImage(
  { label, score, box: [x, y, boxWidth, boxHeight] }: DetectedObject,
  { placement, size }: PredictionContext,
): PredictedBox {
  const { width, height } = placement;
  const inputEdges = [x * width, y * height, (x + boxWidth) * width, (y + boxHeight) * height] as const;
  const [left, top, right, bottom] = boxToOriginal(inputEdges, placement);
  const clamp = (value: number, side: number): number => Math.min(side, Math.max(0, value));
  const edges = [
    clamp(left, size.width),
    clamp(top, size.height),
    clamp(right, size.width),
    clamp(bottom, size.height),
  ] as const;
  return { label, score, edges, isIgnored: false };
}

/** Decodes the detections with at least `scoreMin`, in descending confidence. */
export type ObjectDecoder = (outputs: Float32Array, context: PredictionContext, scoreMin: number) => PredictedBox[];

/** Builds a detector's prediction format. `fieldsOf` adds `--json` fields to each object's class, score and box. */
export function objectPredictions(
  find: ObjectDecoder,
  fieldsOf: (object: PredictedBox, context: PredictionContext) => object = () => ({}),
): Pick<PredictionFormat, 'headings' | 'format' | 'found'> {
  const shownIn = (outputs: Float32Array, context: PredictionContext): PredictedBox[] =>
    find(outputs, context, context.scoreMin ?? defaultConfidenceThreshold);
  return {
    headings: [
      ['object', ''],
      ['score', ''],
    ],
    format(sample, outputs, names, context) {
      requireFiniteOutputs(sample, outputs);
      const objects = shownIn(outputs, context as PredictionContext).map((one) => {
        return {
          class: names[one.label] as string,
          score: one.score,
          box: printedBox(one),
          ...fieldsOf(one, context as PredictionContext),
        };
      });
      const [best] = objects.length === 0 ? find(outputs, context as PredictionContext, 0) : [];
      return {
        fields: { objects },
        shown: objects.map((one) => [one.class, one.score.toFixed(2)]),
        ...(best && { bestScore: best.score }),
      };
    },
    found: (outputs, context) => ({ kind: 'boxes', ...context.size, boxes: shownIn(outputs, context) }),
  };
}

export function printedBox({ edges: [left, top, right, bottom] }: LabeledBox): Box {
  return [hundredths(left), hundredths(top), hundredths(right - left), hundredths(bottom - top)];
}

/** Rounds a coordinate to hundredths of a pixel; further digits are noise. */
export function hundredths(pixels: number): number {
  return Math.round(100 * pixels) / 100;
}
