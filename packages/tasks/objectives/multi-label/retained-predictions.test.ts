import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tagSet } from '@thaw/common/labels/label.ts';
import { decodeRetainedPrediction, encodeRetainedPrediction } from './retained-predictions.ts';

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

test('decision thresholds can be applied to a multi-label prediction after it has been saved', () => {
  const about = encodeRetainedPrediction(tagSet([3, 1, 3]).tags, Float32Array.of(0.5, 0.25, 0.75, 0.75, 0.125));
  assert.deepEqual(decodeRetainedPrediction(about, [0.5, 0.5, 0.5, 0.5, 0.25]), {
    truth: [1, 3],
    predicted: [0, 2, 3],
  });
});

test('a multi-label prediction saved for the report keeps at most 20 ground-truth and 20 other labels', () => {
  const rising = Float32Array.from(range(0, 50), (label) => label / 64);
  const kept = decodeRetainedPrediction(
    encodeRetainedPrediction(tagSet(range(0, 25)).tags, rising),
    Array<number>(50).fill(0),
  );
  assert.deepEqual(kept, { truth: range(0, 20), predicted: [...range(0, 20), ...range(30, 50)] });
});
