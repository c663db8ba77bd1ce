import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { LabeledBox } from '@thaw/common/labels/label.ts';
import { averageRecall, choiceByLabels } from './detector-trial.ts';

const size = { width: 400, height: 400 };
const square = (side: number, label = 0): LabeledBox => ({ label, edges: [0, 0, side, side], isIgnored: false });
const images = (side: number, objects: number) => Array(10).fill({ ...size, boxes: Array(objects).fill(square(side)) });

describe('automatic detector selection', () => {
  it("skips trying the pretrained detector if the dataset's objects are tiny or too numerous", () => {
    assert.equal(choiceByLabels(images(50, 20), size), null);
    assert.deepEqual(Object.keys(choiceByLabels(images(50, 120), size) ?? {}), ['finding', 'isBetter']);
    assert.deepEqual(choiceByLabels(images(16, 2), size)?.input, { width: 608, height: 608 });
    assert.deepEqual(choiceByLabels(images(2, 2), size)?.input, { width: 800, height: 800 });
  });

  it('scores a detector by average recall, matching each predicted box to at most one true box', () => {
    const recall = (boxes: LabeledBox[], scores = [0.4, 0.4]) =>
      averageRecall([{ ...size, boxes, queries: [{ scores, box: [0, 0, 0.5, 0.5] }] }]);
    assert.equal(recall([square(200)]), 1);
    assert.equal(recall([square(200)], [0.01, 0.01]), 0);
    assert.equal(recall([square(170)]), 0.5);
    assert.equal(recall([square(200), square(200)]), 0.5);
    assert.equal(recall([square(200), square(9, 1), square(9, 1)]), 0.5);
  });
});
