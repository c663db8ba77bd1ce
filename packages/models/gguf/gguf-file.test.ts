import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ggufChunks } from './gguf-file.ts';
import { readGguf } from './testing/read-gguf.ts';

it('the GGUF writer stores typed metadata and aligns each tensor to 32 bytes', () => {
  const settings = {
    name: 'größe',
    yes: true,
    no: false,
    count: { whole: 2 ** 31 },
    share: { float: 0.25 },
    words: { texts: ['▁a', ''] },
    ids: { wholes: [1, -2] },
    scores: { floats: [-0.5, 3] },
  };
  const numbers = Float32Array.from({ length: 8 }, (_, i) => i + 1);
  const file = Buffer.concat([
    ...ggufChunks(settings, [
      { name: 'matrix', shape: [2, 3], values: () => [numbers.subarray(0, 2), numbers.subarray(2, 6)] },
      { name: 'full', shape: [8], values: () => [numbers] },
      { name: 'last', shape: [1], values: () => [numbers.subarray(7)] },
    ]),
  ]);
  const tensors = new Map([
    ['matrix', { shape: [2, 3], data: numbers.slice(0, 6) }],
    ['full', { shape: [8], data: numbers }],
    ['last', { shape: [1], data: Float32Array.of(8) }],
  ]);
  assert.deepEqual(readGguf(file), { settings, tensors });
  assert.equal(file.length % 32, 0);
});

it('the GGUF writer rejects a tensor with fewer values than its shape requires', () => {
  const short = { name: 'short', shape: [2], values: () => [new Float32Array(1)] };
  assert.throws(() => [...ggufChunks({}, [short])], /\bshort\b.*shape/);
});
