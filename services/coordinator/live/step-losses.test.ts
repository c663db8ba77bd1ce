import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createStepLosses, pointsMax } from './job-page.ts';

test('the step loss curve is downsampled by averaging neighbors when it reaches its point limit', () => {
  const losses = createStepLosses();
  losses.note(1, 4);
  losses.note(1, 9);
  losses.note(2, Number.NaN);
  losses.note(2, 0);
  assert.deepEqual(losses.points(), [{ x: 1, y: 4 }]);
  for (let step = 2; step < pointsMax; step++) losses.note(step, step);
  assert.equal(losses.points().length, pointsMax - 1);
  losses.note(pointsMax, pointsMax);
  assert.equal(losses.points().length, pointsMax / 2);
  assert.deepEqual(losses.points().slice(0, 2), [
    { x: 2, y: 3 },
    { x: 4, y: 3.5 },
  ]);
  losses.note(pointsMax + 1, 1);
  assert.equal(losses.points().length, pointsMax / 2);
  losses.note(pointsMax + 2, 2);
  assert.deepEqual(losses.points().at(-1), { x: pointsMax + 2, y: 1.5 });
});
