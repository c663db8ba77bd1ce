import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { bytesOfFloats, floatPieces, floatsOfBytes, largeTensor } from './large-tensor.ts';

test('float32, float16 and bfloat16 values are stored little-endian, and can be read at any byte offset', () => {
  const values = Float32Array.of(1, -2.5);
  for (const [type, hex] of [
    ['F32', '0000803f000020c0'],
    ['F16', '003c00c1'],
    ['BF16', '803f20c0'],
  ] as const) {
    assert.equal(Buffer.from(bytesOfFloats(values, type)).toString('hex'), hex);
    for (const before of [0, 1, 2, 4]) {
      const bytes = Uint8Array.from(Buffer.from('ff'.repeat(before) + hex, 'hex')).subarray(before);
      assert.deepEqual(floatsOfBytes(bytes, type), values, `${type} after ${before} bytes`);
    }
  }
});

test('a lazily loaded tensor is briefly cached, so that repeated reads do not load it again', async () => {
  await nextTurn();
  let made = '';
  const tensors = Array.from('abc', (name) =>
    largeTensor([1], { type: 'F32' }, () => {
      made += name;
      return Float32Array.of(1);
    }),
  );
  const read = (...order: number[]) => order.map((i) => tensors[i]?.data);
  read(0, 1, 0, 1, 2, 0);
  assert.equal(made, 'abca');
  await nextTurn();
  read(0);
  assert.equal(made, 'abcaa');
});

test('a large tensor is streamed in several chunks, but a transposed tensor in a single chunk', () => {
  const values = Float32Array.from({ length: 2 ** 14 + 2 }, (_, i) => i % 251);
  const form = { type: 'BF16', bytes: bytesOfFloats(values, 'BF16') } as const;
  const piecesOf = (isTransposed: boolean) => [
    ...floatPieces(largeTensor([2, values.length / 2], { ...form, isTransposed }, () => values)),
  ];
  assert.deepEqual(piecesOf(false), [values.slice(0, -2), values.slice(-2)]);
  assert.equal(piecesOf(true)[0], values);
});
