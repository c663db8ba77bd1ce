import assert from 'node:assert/strict';
import os from 'node:os';
import { test } from 'node:test';
import { availableMemory } from './available-memory.ts';

test("available memory is the cgroup limit if that is below the machine's memory", (context) => {
  context.mock.method(os, 'totalmem', () => 8e9);
  const limit = context.mock.method(process, 'constrainedMemory');
  const availableUnder = (bytes: number): number => {
    limit.mock.mockImplementation(() => bytes);
    return availableMemory();
  };
  assert.deepEqual([2e9, 0, 2 ** 64].map(availableUnder), [2e9, 8e9, 8e9]);
});
