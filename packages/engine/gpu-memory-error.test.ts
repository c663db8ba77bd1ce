import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gpuMemoryError } from './gpu-memory-error.ts';

test("an XLA kernel's failed allocation is an out-of-memory error, so that caches are evicted for it", () => {
  assert.equal(gpuMemoryError('Out of memory while trying to allocate 100.33MiB.')?.code, 'GpuOutOfMemory');
  assert.equal(gpuMemoryError('Incompatible shapes: [2] vs. [3]'), null);
});
