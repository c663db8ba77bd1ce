import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadThroughput } from './read-throughput.ts';

test('bytes count in the second they were read and in the next', () => {
  const newestAt = (...times: number[]): number[] => {
    let now = 0;
    const pace = new ReadThroughput(() => now);
    pace.record(3);
    pace.record(4);
    return times.map((time) => {
      now = time;
      return pace.recentBytes;
    });
  };
  assert.deepEqual(newestAt(999, 1000, 1999, 2000), [7, 7, 7, 0]);
  assert.deepEqual([newestAt(1999), newestAt(2000)], [[7], [0]]);
});
