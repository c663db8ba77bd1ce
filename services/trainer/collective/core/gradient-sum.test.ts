import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tensorLayout } from '@thaw/common/model/weights/tensor-layout.ts';
import { dequantise, quantiseRange, roundingKey } from './gradient-sum.ts';

test('sums become floats by the exponent of their own tensor', () => {
  const layout = tensorLayout([
    { name: 'a', shape: [2] },
    { name: 'b', shape: [3] },
  ]);
  const floats = new Float32Array(5);
  dequantise(layout, Int32Array.of(2, -1), Int32Array.of(1, -6, 3, 4, -5), floats);
  assert.deepEqual([...floats], [0.25, -1.5, 6, 8, -10]);
});

test('with keys a quarter of a unit is rounded up in a quarter of the places, which step and shard decide', () => {
  const length = 400;
  const layout = tensorLayout([{ name: 'a', shape: [length] }]);
  const rounded = (keys: number[] | null): string => {
    const target = new Int32Array(length);
    const gradients = [new Float32Array(length).fill(0.25)];
    quantiseRange({ layout, exponents: Int32Array.of(0), gradients, keys, target }, 0, length);
    return target.join('');
  };
  assert.equal(rounded(null), '0'.repeat(length));
  const byChance = [roundingKey(1, 0), roundingKey(2, 0), roundingKey(1, 1)].map((key) => rounded([key]));
  assert.equal(new Set(byChance).size, 3);
  for (const digits of byChance) assert.ok(Math.abs(digits.replaceAll('0', '').length - length / 4) < 35, digits);
});
