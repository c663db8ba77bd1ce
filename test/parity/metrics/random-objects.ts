// Seeded random labels and predictions with keypoints and instance masks, using COCO's field names.

import { keyedStream, type RandomStream } from '@thaw/common/random/stream.ts';
import { between, times } from './random-predictions.ts';

export const size = { width: 90, height: 70 };

export interface DrawnObject {
  readonly category_id: number;
  readonly bbox: readonly [left: number, top: number, width: number, height: number];
  readonly area: number;
  readonly polygon: readonly number[];
  /** The 17 body keypoints, each with x, y and visibility. */
  readonly keypoints: readonly number[];
  readonly iscrowd: number;
  readonly score: number;
}

export interface DrawnImage {
  readonly truths: readonly DrawnObject[];
  readonly found: readonly DrawnObject[];
}

/** Includes crowds, objects without labeled keypoints, and images that exceed the detection limit. */
export function drawnObjects(set: number): DrawnImage[] {
  const stream = keyedStream(7, 'probe', 'objects', set);
  const score = (): number => Math.fround(between(stream, 0.01, 0.99));
  const near = (truth: DrawnObject): DrawnObject => {
    const spread = 5 * stream.uniform();
    const moved = (value: number): number => value + between(stream, -spread, spread);
    return { ...truth, polygon: truth.polygon.map(moved), keypoints: truth.keypoints.map(moved), score: score() };
  };
  return times(1 + stream.below(6), () => {
    const truths = times(stream.below(6), () => anObject(stream));
    const wrong = times(stream.below(10) === 0 ? 50 : stream.below(3), () => near(anObject(stream)));
    return { truths, found: [...truths.flatMap((truth) => times(stream.below(4), () => near(truth))), ...wrong] };
  });
}

function anObject(stream: RandomStream): DrawnObject {
  const bbox = [
    between(stream, -5, 60),
    between(stream, -5, 40),
    between(stream, 10, 40),
    between(stream, 10, 40),
  ] as const;
  const at = (x: number, y: number): number[] => [bbox[0] + x * bbox[2], bbox[1] + y * bbox[3]];
  const iscrowd = Number(stream.uniform() < 0.1);
  const labelled = iscrowd || stream.uniform() < 0.1 ? 0 : 0.8;
  return {
    category_id: stream.below(2),
    bbox,
    area: between(stream, 0.3, 1) * bbox[2] * bbox[3],
    polygon: [
      ...at(0, 0),
      ...at(0.5, 0.3 * stream.uniform()),
      ...at(1, 0.2),
      ...at(0.8, 1),
      ...at(0, stream.uniform()),
    ],
    keypoints: times(17, () => [...at(stream.uniform(), stream.uniform()), stream.uniform() < labelled ? 2 : 0]).flat(),
    iscrowd,
    score: 0,
  };
}

/** Edges may cross and leave the image. Every other polygon is on a half-pixel grid, as in annotation tools. */
export function drawnPolygon(number: number): number[] {
  const stream = keyedStream(7, 'probe', 'polygon', number);
  const corners = times(2 * (3 + stream.below(5)), () => between(stream, -10, 95));
  return number % 2 === 0 ? corners : corners.map((value) => Math.round(2 * value) / 2);
}
