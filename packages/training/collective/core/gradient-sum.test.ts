import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { dequantize, maximaOf, quantizeRange, roundingKey } from './gradient-sum.ts';

test('integer gradient sums are dequantized with a separate scale for each tensor', () => {
  const layout = tensorLayout([
    { name: 'a', shape: [2] },
    { name: 'b', shape: [3] },
  ]);
  const floats = new Float32Array(5);
  dequantize(layout, Int32Array.of(2, -1), Int32Array.of(1, -6, 3, 4, -5), floats);
  assert.deepEqual([...floats], [0.25, -1.5, 6, 8, -10]);
});

test('stochastic rounding rounds 0.25 up for about a quarter of the elements', () => {
  const length = 400;
  const layout = tensorLayout([{ name: 'a', shape: [length] }]);
  const rounded = (keys: number[] | null): string => {
    const target = new Int32Array(length);
    const gradients = [new Float32Array(length).fill(0.25)];
    quantizeRange({ layout, exponents: Int32Array.of(0), gradients, keys, target }, 0, length);
    return target.join('');
  };
  assert.equal(rounded(null), '0'.repeat(length));
  const byChance = [roundingKey(1, 0), roundingKey(2, 0), roundingKey(1, 1)].map((key) => rounded([key]));
  assert.equal(new Set(byChance).size, 3);
  for (const digits of byChance) assert.ok(Math.abs(digits.replaceAll('0', '').length - length / 4) < 35, digits);
});

const threePairs = tensorLayout(['a', 'b', 'c'].map((name) => ({ name, shape: [2] })));
const twoShards = [Float32Array.of(8, 1, 2, -3, 1, 0), Float32Array.of(0, 2, 1, 1, -2, 1)];

test("each gradient tensor's largest absolute value is computed across all shards", () => {
  assert.deepEqual([...new Float32Array(maximaOf(threePairs, twoShards).buffer)], [8, 3, 2]);
});

test('quantizing a range of a gradient vector gives the same values as quantizing the whole vector', () => {
  const exponents = Int32Array.of(0, 1, 2);
  for (const [gradients, whole] of [
    [twoShards, [8, 3, 6, -4, -4, 4]],
    [[], [0, 0, 0, 0, 0, 0]],
  ] as const) {
    for (let start = 0; start < 6; start++) {
      for (let end = start + 1; end <= 6; end++) {
        const target = new Int32Array(6).fill(77);
        quantizeRange({ layout: threePairs, exponents, gradients, keys: null, target }, start, end);
        assert.deepEqual(
          [...target],
          whole.map((sum, i) => (i >= start && i < end ? sum : 77)),
        );
      }
    }
  }
});

test('stochastic rounding seeds are stable, so stopped runs resume identically', () => {
  assert.equal(roundingKey(7, 2), Number(BigInt.asIntN(32, (7n * 0x9e3779b1n) ^ (3n * 0x85ebca77n))));
});
