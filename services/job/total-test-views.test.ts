import assert from 'node:assert/strict';
import { test } from 'node:test';
import { totalTestViews } from './total-test-views.ts';

test('test-time augmentation is also applied to the validation set when calibration is enabled', () => {
  const rows = (task: string, calibrate: string) => {
    const job = { task, data: { testViews: { clips: 2, crops: 3 } }, output: { calibrate } };
    return totalTestViews(job as never, { train: 100, validation: 10, test: 1 });
  };
  const found = [
    rows('videoClassification', 'none'),
    rows('videoClassification', 'temperature'),
    rows('videoTagging', 'none'),
  ];
  assert.deepEqual(found, [6, 66, 66]);
  assert.equal(totalTestViews({ data: {} } as never, { train: 100, validation: 10, test: 1 }), 0);
});
