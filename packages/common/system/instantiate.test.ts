import assert from 'node:assert/strict';
import { test } from 'node:test';
import { instantiateKernels, kernelMemory, pageBytes } from './instantiate.ts';

test('WebAssembly kernel memory is shared, and rounded up to whole pages', () => {
  const buffers = [pageBytes, pageBytes + 1].map((bytes) => kernelMemory(bytes).buffer);
  assert.ok(buffers.every((buffer) => buffer instanceof SharedArrayBuffer));
  assert.deepEqual(
    buffers.map(({ byteLength }) => byteLength),
    [65_536, 131_072],
  );
});

test('a WebAssembly kernel compilation error states the CPU requirements', () => {
  assert.throws(() => instantiateKernels(btoa('no module')), { code: 'EngineUnavailable', message: /SSE4\.1/ });
});
