import assert from 'node:assert/strict';
import { test } from 'node:test';
import { totalTestViews } from './total-test-views.ts';

test('test-time augmentation is also applied to the validation set if a temperature or a threshold is fitted on it', () => {
  const rows = (task: string, calibrate: string, validation = 10) => {
    const job = { task, data: { testViews: { clips: 2, crops: 3 } }, output: { calibrate } };
    return totalTestViews(job as never, { train: 100, validation, test: 1 });
  };
  const found = [
    rows('videoClassification', 'none'),
    rows('videoClassification', 'temperature'),
    rows('videoTagging', 'none'),
    rows('videoClassification', 'none', 20),
  ];
  assert.deepEqual(found, [6, 66, 66, 126]);
  assert.equal(totalTestViews({ data: {} } as never, { train: 100, validation: 10, test: 1 }), 0);
});
