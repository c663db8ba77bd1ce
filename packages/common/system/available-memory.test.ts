import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { availableMemory, freeMemory } from './available-memory.ts';

test("available memory is the cgroup limit if that is below the machine's memory", (context) => {
  context.mock.method(os, 'totalmem', () => 8e9);
  const limit = context.mock.method(process, 'constrainedMemory');
  const availableUnder = (bytes: number): number => {
    limit.mock.mockImplementation(() => bytes);
    return availableMemory();
  };
  assert.deepEqual([2e9, 0, 2 ** 64].map(availableUnder), [2e9, 8e9, 8e9]);
});

test("a pod without a memory limit leaves its node's reserved memory alone", async (context) => {
  context.mock.method(os, 'totalmem', () => 16e9);
  context.mock.method(os, 'freemem', () => 3e9);
  context.mock.method(process, 'constrainedMemory', () => 0);
  const file = path.join(await temporaryFolder(context), 'allocatable');
  const outsidePod = freeMemory(file);
  writeFileSync(file, '13500000000');
  assert.deepEqual([outsidePod, freeMemory(file)], [3e9, 0.5e9]);
});
