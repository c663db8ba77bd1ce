import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { distinctViews, duplicateViews } from '@thaw/job/duplicate-views.ts';
import { augmentationOf } from './augmentation.ts';
import { sampleView } from './sample-view.ts';

const job = { task: 'imageClassification', train: { seed: 5 } } as const;
const [across, upright] = [
  augmentationOf({ flip: { axis: 'horizontal' } }),
  augmentationOf({ flip: { axis: 'vertical' } }),
];

test('flip-only augmentation detects when a random variant of an image repeats an earlier variant', () => {
  for (const augment of [[across], [across, upright], [across, upright, across]]) {
    const alike = duplicateViews({ ...job, data: { augment, views: 8 } });
    const mirrored = (id: string, view: number): string => {
      const { steps } = sampleView(augment, viewStream(5, view, id), null);
      const times = (axis: string): number =>
        steps.filter((step) => step.kind === 'mirror' && step.axis === axis).length;
      return [times('horizontal') % 2, times('vertical') % 2].join();
    };
    for (const id of ['a.jpg', 'b.jpg', 'c.jpg', 'd.jpg']) {
      const seen: string[] = [];
      for (let view = 0; view < 12; view++) {
        seen.push(mirrored(id, view));
        const first = alike?.firstWith(id, alike.outcomeOf(id, view));
        assert.equal(first, seen.indexOf(seen[view] as string), `${id} ${view}`);
      }
    }
  }
});

test('flip-only augmentation yields two distinct images for one axis and four for both axes', () => {
  const views = (augment: Parameters<typeof distinctViews>[0]['data']['augment'], most = 8): number =>
    distinctViews({ ...job, data: { augment, views: most } });
  assert.deepEqual([views([across]), views([across, upright]), views([across], 1)], [2, 4, 1]);
  assert.equal(views([across, augmentationOf({ rotate: { degrees: 5 } })]), 8);
  assert.equal(views([], 1), 1);
});
