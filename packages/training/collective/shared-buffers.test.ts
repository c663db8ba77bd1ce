import assert from 'node:assert/strict';
import { openSync, readSync } from 'node:fs';
import { test } from 'node:test';
import { pageBytes } from '@thaw/common/system/instantiate.ts';
import {
  allocate,
  buffers,
  bufferWords,
  filePosition,
  gradientVector,
  stepBuffers,
  windowsIn,
} from './shared-buffers.ts';

const size = { length: 1001, shards: 3 };

const windows = windowsIn(allocate(size, null));

for (const reached of [7, 2, 0]) {
  test(`all-reduce buffers never overlap (buffers that fit in WebAssembly memory: ${reached})`, () => {
    const reachableBytes = windows.byteOffset + windows.length + reached * pageBytes;
    const memory = allocate(size, null, { reachableBytes });
    const shared = [0, 1].flatMap((step) =>
      (['parts', 'sums'] as const).map((place) => ({
        vector: stepBuffers(memory, step)[place],
        position: filePosition(memory, place, step),
      })),
    );
    const vectors = [...shared.map(({ vector }) => vector), ...[0, 1, 2].map((i) => gradientVector(memory, i))];
    for (const [i, vector] of vectors.entries()) {
      assert.equal(vector.length, size.length);
      vector.fill(i + 1);
    }
    windowsIn(memory).fill(255);
    for (const [i, vector] of vectors.entries()) assert.deepEqual(new Set(vector), new Set([i + 1]));
    assert.equal(vectors.filter(({ buffer }) => buffer === memory.kernel.buffer).length, reached);
    for (const [i, { position }] of memory.file ? shared.entries() : []) {
      const found = new Int32Array(size.length);
      readSync(memory.file?.descriptor as number, found, 0, found.byteLength, position);
      assert.deepEqual(new Set(found), new Set([i + 1]));
    }
  });
}

test('all-reduce buffers fall back to private memory if the shared-memory file cannot be mapped', () => {
  const descriptor = openSync('/dev/null', 'r+');
  const memory = allocate(size, null, { createFile: () => ({ descriptor, name: 1n }) });
  assert.equal(memory.file, null);
  assert.equal(stepBuffers(memory, 1).parts.length, size.length);
});

test('all-reduce buffers are reused if the gradient length and the number of buffers are unchanged', () => {
  const memory = allocate(size, null);
  for (const shards of [2, 3]) assert.equal(allocate({ ...size, shards }, memory).kernel, memory.kernel);
  assert.notEqual(allocate({ ...size, shards: 4 }, memory).kernel, memory.kernel);
  assert.notEqual(allocate({ ...size, length: 1000 }, memory).kernel, memory.kernel);
  assert.notEqual(allocate(size, memory).words, memory.words);
});

test('an all-reduce buffer that does not fit in WebAssembly memory is allocated outside it', () => {
  const memory = allocate(size, null, { reachableBytes: windows.byteOffset + windows.length + 6.5 * pageBytes });
  assert.equal(memory.overflow.length, 1);
  assert.throws(() => gradientVector(memory, 3), /gradient 3 of at most 3/);
});

test('refilling an all-reduce buffer throws while the buffer is still shared with peers', () => {
  const { fill, share, free } = bufferWords(allocate(size, null), 4);
  fill(buffers.sums, 7);
  fill(buffers.sums, 8);
  fill(buffers.given, 7);
  assert.throws(() => free(buffers.sums, 7), /is FILLING, last used in generation 4, step 7; it has to be SHARED/);
  share(buffers.sums, 7);
  assert.throws(() => fill(buffers.sums, 9), /buffer 2 of step 9 is SHARED, .* it has to be FREE/);
  free(buffers.sums, 7);
  assert.throws(() => share(buffers.sums, 9), /is FREE, .* it has to be FILLING/);
});
