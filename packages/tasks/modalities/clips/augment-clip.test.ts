import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { sampleClipCrop } from './augment-clip.ts';

const drawing = (...numbers: number[]) => ({ uniform: () => numbers.shift() }) as RandomStream;

test("video augmentation derives a clip's start time and crop from the random numbers it draws", () => {
  const augment = [{ kind: 'crop', area: [0.2, 0.6], aspect: [1, 16] }, { kind: 'moment' }] as const;
  const { moment, window } = sampleClipCrop({ augment, stream: drawing(0.1, 0.75, 0.25, 0.3, 0.9) });
  assertNear([moment, window?.area, window?.aspect, window?.left, window?.top], [0.1, 0.5, 2, 0.3, 0.9]);
});

test('a video is not cropped or trimmed if flipping is the only augmentation', () => {
  assert.deepEqual(sampleClipCrop({ augment: [{ kind: 'flip', axis: 'vertical' }], stream: drawing() }), {});
});
