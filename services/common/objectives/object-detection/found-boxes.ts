// Decodes bounding boxes for prediction output, in original image coordinates and after class-agnostic NMS.

import { ThawError } from '../../errors/thaw-error.ts';
import { edgesBack } from '../../modalities/moved-labels.ts';
import { gridOf } from '../grid-of.ts';
import type { LabelledBox } from '../label.ts';
import type { Answers, Seen } from '../objective.ts';
import { type FoundObject, objectsIn } from './places.ts';

/** The default confidence threshold for predictions. Evaluation also counts lower scores. */
export const shownMin = 0.4;

export interface FoundBox extends LabelledBox {
  /** The confidence, from 0 to 1. */
  readonly score: number;
}

/** Returns the detections with at least `scoreMin`, in descending confidence. */
export function foundBoxes(outputs: Float32Array, seen: Seen, scoreMin: number): FoundBox[] {
  return objectsIn(outputs, gridOf(seen.grid), true)
    .filter(({ score }) => score >= scoreMin)
    .map((object) => inPicture(object, seen));
}

/** Maps a detection from normalized input coordinates to original image pixels. */
export function inPicture(
  { label, score, box: [x, y, across, down] }: FoundObject,
  { placement, size }: Seen,
): FoundBox {
  const { width, height } = placement;
  const row = [x * width, y * height, (x + across) * width, (y + down) * height] as const;
  const [left, top, right, bottom] = edgesBack(row, placement);
  const within = (value: number, side: number): number => Math.min(side, Math.max(0, value));
  const edges = [
    within(left, size.width),
    within(top, size.height),
    within(right, size.width),
    within(bottom, size.height),
  ] as const;
  return { label, score, edges, isIgnored: false };
}

/** Decodes the detections with at least `scoreMin`, in descending confidence. */
export type Finder = (outputs: Float32Array, seen: Seen, scoreMin: number) => FoundBox[];

/** Builds a detector's prediction format. `fieldsOf` adds `--json` fields to each object's class, score and box. */
export function objectAnswers(
  find: Finder,
  fieldsOf: (object: FoundBox, seen: Seen) => object = () => ({}),
): Pick<Answers, 'headings' | 'answer' | 'found'> {
  const shownIn = (outputs: Float32Array, seen: Seen): FoundBox[] => find(outputs, seen, seen.scoreMin ?? shownMin);
  return {
    headings: [
      ['object', ''],
      ['score', ''],
    ],
    answer(sample, outputs, names, seen) {
      if (!outputs.every(Number.isFinite))
        throw new ThawError('NonFinite', `${sample}: the model's output is not finite`);
      const objects = shownIn(outputs, seen as Seen).map((one) => {
        const [left, top, right, bottom] = one.edges;
        const box = [left, top, right - left, bottom - top].map(hundredths);
        return { class: names[one.label] as string, score: one.score, box, ...fieldsOf(one, seen as Seen) };
      });
      return { fields: { objects }, shown: objects.map((one) => [one.class, one.score.toFixed(2)]) };
    },
    found: (outputs, seen) => ({ kind: 'boxes', ...seen.size, boxes: shownIn(outputs, seen) }),
  };
}

/** Rounds a coordinate to hundredths of a pixel; further digits are noise. */
export function hundredths(pixels: number): number {
  return Math.round(100 * pixels) / 100;
}
