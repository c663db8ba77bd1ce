// Keypoint mAP, mask mAP and polygon rasterization match pycocotools on random predictions.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { rleCountsOf } from '@thaw/common/labels/instance-mask.ts';
import type { Keypoint } from '@thaw/common/labels/label.ts';
import { rasterizeInstance } from '@thaw/datasets/formats/annotations/instance-masks/rasterize-instance.ts';
import { cocoPerson } from '@thaw/datasets/formats/annotations/keypoints/coco-person.ts';
import { addTotals, newTally } from '@thaw/tasks/evaluation/totals.ts';
import { maskIouMeasure } from '@thaw/tasks/objectives/instance-segmentation/instance-segmentation.ts';
import { oksMeasure } from '@thaw/tasks/objectives/keypoints/oks.ts';
import {
  averagePrecisions,
  type BoxMetrics,
  boxMetrics,
  countBoxes,
} from '@thaw/tasks/objectives/object-detection/average-precision.ts';
import { type MatchMeasure, matchObjects } from '@thaw/tasks/objectives/object-detection/extra-channels.ts';
import type { PredictedBox } from '@thaw/tasks/objectives/object-detection/predictions.ts';
import { type DrawnImage, type DrawnObject, drawnObjects, drawnPolygon, size } from './random-objects.ts';
import { recorded } from './recorded.ts';

interface Golden {
  /** Null where no class has an object, or nothing was found. */
  readonly keypoints: readonly (BoxMetrics | null)[];
  readonly segm: readonly (BoxMetrics | null)[];
  readonly polygons: readonly string[];
}

const sets = Array.from({ length: 200 }, (_, set) => drawnObjects(set));
const polygons = Array.from({ length: 200 }, (_, number) => drawnPolygon(number));
const golden = await recorded<Golden>('objects', { size, sets, polygons }, ['numpy==2.4.6', 'pycocotools==2.0.11']);

const outlineOf = (polygon: readonly number[]) => rasterizeInstance({ polygons: [polygon], edges: [0, 0, 0, 0] }, size);

function objectOf({
  category_id: label,
  bbox: [x, y, width, height],
  keypoints,
  area,
  ...more
}: DrawnObject): PredictedBox {
  const points = cocoPerson.names.map((_, point) => keypoints.slice(3 * point, 3 * point + 3) as unknown as Keypoint);
  const [edges, instanceMask] = [[x, y, x + width, y + height] as const, outlineOf(more.polygon)];
  return { label, edges, isIgnored: more.iscrowd === 1, score: more.score, pose: { points, area }, instanceMask };
}

function figuresOf(images: readonly DrawnImage[], measure: MatchMeasure): BoxMetrics {
  const parts = images.map(({ truths, found }) => {
    const part = newTally();
    for (const [label, ofClass] of matchObjects(found.map(objectOf), truths.map(objectOf), measure).entries())
      countBoxes(part, label, ofClass);
    return part.totals();
  });
  return boxMetrics(averagePrecisions(addTotals(parts).counts, 2));
}

for (const [title, known, measure] of [
  ['keypoint mAP', golden.keypoints, oksMeasure({ ...cocoPerson, mirrored: [] })],
  ['mask mAP', golden.segm, maskIouMeasure],
] as const) {
  test(`${title} matches pycocotools, including for crowd annotations`, () => {
    for (const [set, expected] of known.entries()) {
      if (expected === null) continue;
      const { map, map50 } = figuresOf(sets[set] as DrawnImage[], measure);
      const difference = Math.abs(map - expected.map) + Math.abs(map50 - expected.map50);
      assert.ok(difference < 1e-12, `set ${set}: ${map} and ${map50}; expected ${JSON.stringify(expected)}`);
    }
    assert.ok(known.filter((one) => one && one.map > 0 && one.map < one.map50).length > 150);
  });
}

test('a rasterized polygon mask has the same pixels and RLE string as in pycocotools', () => {
  assert.deepEqual(
    polygons.map((polygon) => encodeCocoRle(rleCountsOf(outlineOf(polygon), size.width))),
    golden.polygons,
  );
});
