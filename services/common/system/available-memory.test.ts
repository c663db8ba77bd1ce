import assert from 'node:assert/strict';
import os from 'node:os';
import { test } from 'node:test';
import { availableMemory } from './available-memory.ts';

test("memory is the control group's limit where that is below what the machine has", (context) => {
  context.mock.method(os, 'totalmem', () => 8e9);
  const limit = context.mock.method(process, 'constrainedMemory');
  const availableUnder = (bytes: number): number => {
    limit.mock.mockImplementation(() => bytes);
    return availableMemory();
  };
  assert.deepEqual([2e9, 0, 2 ** 64].map(availableUnder), [2e9, 8e9, 8e9]);
});
