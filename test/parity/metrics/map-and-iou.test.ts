// mAP matches pycocotools and mean IoU matches scikit-learn on random predictions, however the evaluation is sharded.
// Their values are recorded; UPDATE_GOLDEN=1 installs them and records again.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { addTotals, newTally } from '@thaw/tasks/evaluation/totals.ts';
import {
  averagePrecisions,
  type BoxMetrics,
  boxMetrics,
  countBoxes,
} from '@thaw/tasks/objectives/object-detection/average-precision.ts';
import { matchBoxes } from '@thaw/tasks/objectives/object-detection/match-boxes.ts';
import type { EvaluationRequest } from '@thaw/tasks/objectives/objective.ts';
import { maskAccumulator, maskMetrics } from '@thaw/tasks/objectives/semantic-segmentation/mean-iou.ts';
import { type DrawnBoxes, type DrawnMasks, drawnBoxes, drawnMasks } from './random-predictions.ts';
import { recorded } from './recorded.ts';

interface Golden {
  /** Null where no class has an object, or nothing was found. */
  readonly boxes: readonly (BoxMetrics | null)[];
  readonly tied: readonly (BoxMetrics | null)[];
  readonly masks: readonly { readonly meanIou: number; readonly pixelAccuracy: number }[];
}

const sets = (count: number): number[] => [...Array(count).keys()];
const drawn = {
  boxes: sets(400).map((set) => drawnBoxes(set, 2 ** 22)),
  /** Few scores, so that many boxes share one. */
  tied: sets(100).map((set) => drawnBoxes(set, 5)),
  masks: sets(200).map(drawnMasks),
};
const tolerance = 1e-12;
const golden = await recorded<Golden>('map-and-iou', drawn, [
  'numpy==2.4.6',
  'pycocotools==2.0.11',
  'scikit-learn==1.9.0',
]);

/** Each image is a separate partial result, merged in reverse order. */
function figuresOfBoxes({ classes, pictures: images }: DrawnBoxes): BoxMetrics {
  const parts = images.map(({ truths, found }) => {
    const part = newTally();
    for (let label = 0; label < classes; label++) {
      const own = truths.filter((truth) => truth.label === label);
      const wanted = own.map(({ box, isCrowd }) => ({ box, isIgnored: isCrowd }));
      const objects = own.filter(({ isCrowd }) => !isCrowd).length;
      const ofClass = found.filter((one) => one.label === label);
      countBoxes(part, label, { found: matchBoxes(ofClass, wanted), objects });
    }
    return part.totals();
  });
  return boxMetrics(averagePrecisions(addTotals(parts.reverse()).counts, classes));
}

function figuresOfMasks({ classes, width, height, pictures: images }: DrawnMasks) {
  const asked = { outputs: classes, grid: { width, height }, scale: unscaled } as EvaluationRequest;
  const parts = images.map(({ truth, found }, sample) => {
    const outputs = Float32Array.from({ length: found.length * classes }, (_, i) => {
      return found[Math.floor(i / classes)] === i % classes ? 1 : 0;
    });
    const part = newTally();
    const label = { kind: 'mask', width, height, classes: Uint8Array.from(truth) } as const;
    maskAccumulator(asked).add(part, { sample, label, loss: 0, outputs });
    return part.totals();
  });
  return maskMetrics({ ...addTotals(parts.reverse()), count: images.length, badSamples: 0 }, asked);
}

describe('detection and segmentation metrics', () => {
  it('mAP matches pycocotools, including for crowd annotations', () => {
    let compared = 0;
    for (const [set, expected] of golden.boxes.entries()) {
      if (expected === null) continue;
      assertNear(figuresOfBoxes(drawn.boxes[set] as DrawnBoxes), expected, `set ${set}`);
      compared += 1;
    }
    assert.ok(compared > 380, `${compared} compared`);
  });

  it('tied scores never give a higher mAP than pycocotools, which breaks ties by image order', () => {
    let lower = 0;
    for (const [set, expected] of golden.tied.entries()) {
      if (expected === null) continue;
      const { map } = figuresOfBoxes(drawn.tied[set] as DrawnBoxes);
      assert.ok(map <= expected.map + tolerance, `set ${set}: ${map}; pycocotools has ${expected.map}`);
      if (map < expected.map - tolerance) lower += 1;
    }
    assert.ok(lower > 50, `${lower} are lower`);
  });

  it('mean IoU and accuracy match scikit-learn', () => {
    for (const [set, expected] of golden.masks.entries()) {
      assertNear(figuresOfMasks(drawn.masks[set] as DrawnMasks), expected, `set ${set}`);
    }
    assert.equal(golden.masks.length, drawn.masks.length);
  });
});

function assertNear<Name extends string>(
  found: Readonly<Record<Name, number>>,
  expected: Readonly<Record<Name, number>>,
  what: string,
): void {
  for (const name of Object.keys(expected) as Name[]) {
    const difference = Math.abs(found[name] - expected[name]);
    assert.ok(difference < tolerance, `${what}: ${name} is ${found[name]}; expected ${expected[name]}`);
  }
}
