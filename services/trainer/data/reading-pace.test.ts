import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadingPace } from './reading-pace.ts';

test('bytes count in the second they were read and in the next', () => {
  const newestAt = (...times: number[]): number[] => {
    let now = 0;
    const pace = new ReadingPace(() => now);
    pace.note(3);
    pace.note(4);
    return times.map((time) => {
      now = time;
      return pace.newest;
    });
  };
  assert.deepEqual(newestAt(999, 1000, 1999, 2000), [7, 7, 7, 0]);
  assert.deepEqual([newestAt(1999), newestAt(2000)], [[7], [0]]);
});
