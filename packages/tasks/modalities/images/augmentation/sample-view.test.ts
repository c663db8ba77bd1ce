import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import { augmentationOf } from './augmentation.ts';
import { sampleView } from './sample-view.ts';
import { rotation } from './warp.ts';

/** A stream that returns these values in order. */
function drawing(...shares: number[]): RandomStream {
  const uniform = (): number => shares.shift() ?? assert.fail('more is drawn than expected');
  const below = (bound: number): number => Math.floor(bound * uniform());
  return { uniform, below, uint32: () => below(2 ** 32) };
}

test('image augmentation derives its crop, flips, rotation and color changes from the random stream', () => {
  const augment = [
    augmentationOf({ flip: { axis: 'horizontal' } }),
    augmentationOf({ rotate: { degrees: 30 } }),
    augmentationOf({ crop: { area: [0.1, 0.3], aspect: [1, 4] } }),
    augmentationOf({ brightness: { amount: 0.5 } }),
    augmentationOf({ contrast: { amount: 0.25 } }),
    augmentationOf({ flip: { axis: 'vertical' } }),
    augmentationOf({ randAugment: { operations: 2, magnitude: 6 } }),
  ];
  const ofWindow = [0.75, 0.5, 0.99, 0.5];
  const ofSteps = [0.5, 0.75, 0.25, 0.75, 0.49];
  const ofOperations = [0.25, 0.5, 0.99, 0.49];
  assert.deepEqual(sampleView(augment, drawing(...ofWindow, ...ofSteps, ...ofOperations), { width: 100, height: 80 }), {
    // A quarter of 8000 pixels, twice as wide as high, at the right edge and halfway down.
    window: { left: 37, top: 24, width: 63, height: 32 },
    steps: [
      { kind: 'mirror', axis: 'horizontal' },
      { kind: 'warp', warp: rotation(15) },
      { kind: 'brightness', factor: 0.75 },
      { kind: 'contrast', factor: 1.125 },
      { kind: 'operation', drawn: { name: 'translateX', strength: 0.2, sign: 1 } },
      { kind: 'operation', drawn: { name: 'equalize', strength: 0.2, sign: -1 } },
    ],
  });
});

test('a crop window has at least one pixel, and stays within the image', () => {
  for (const [area, size, expected] of [
    [1, { width: 9, height: 4 }, { left: 3, top: 0, width: 6, height: 4 }],
    [1, { width: 4, height: 9 }, { left: 0, top: 3, width: 4, height: 6 }],
    [0.001, { width: 9, height: 4 }, { left: 8, top: 3, width: 1, height: 1 }],
  ] as const) {
    const { window } = sampleView(
      [{ kind: 'crop', area: [area, area], aspect: [1, 1] }],
      drawing(0, 0, 0.99, 0.99),
      size,
    );
    assert.deepEqual(window, expected);
  }
});
