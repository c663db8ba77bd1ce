import assert from 'node:assert/strict';
import { it } from 'node:test';
import { podBudget } from './folder-budget.ts';

it("a pod's cache stops short of the kubelet's eviction threshold, however full it is", () => {
  const budget = (volumeBytes: number, freeBytes: number, usedBytes = 0): number =>
    podBudget(32, volumeBytes)({ usedBytes, freeBytes, neededBytes: 1000 });
  assert.deepEqual([budget(100, 80), budget(20, 7), budget(20, 4, 3), budget(1000, 160)], [32, 3, 3, 10]);
});
