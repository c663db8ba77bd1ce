import assert from 'node:assert/strict';
import { test } from 'node:test';
import { instantiateKernels, kernelMemory, pageBytes } from './instantiate.ts';

test('memory for kernels is shared, in whole pages', () => {
  const buffers = [pageBytes, pageBytes + 1].map((bytes) => kernelMemory(bytes).buffer);
  assert.ok(buffers.every((buffer) => buffer instanceof SharedArrayBuffer));
  assert.deepEqual(
    buffers.map(({ byteLength }) => byteLength),
    [65_536, 131_072],
  );
});

test('kernels that cannot be compiled fail with the CPU requirements', () => {
  assert.throws(() => instantiateKernels(btoa('no module')), { code: 'EngineUnavailable', message: /SSE4\.1/ });
});
