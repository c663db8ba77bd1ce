import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { kernelMemory } from '@thaw/common/system/instantiate.ts';
import { roundingKey } from './gradient-sum.ts';
import { scaleExponent } from './scale.ts';
import { attachKernelMemory, ditherSum, pagesBytes } from './vector-kernels.ts';

/** The same arithmetic in plain JavaScript. */
function reference(
  gradient: Float32Array,
  key: number,
  { start, end, exponent }: { start: number; end: number; exponent: number },
) {
  return Int32Array.from({ length: end - start }, (_, i) => {
    const element = start + i;
    let mixed = ((element >>> 3) * 4 + (element & 3) + key) | 0;
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x7feb352d);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x846ca68b);
    mixed ^= mixed >>> 16;
    const chance = (element & 4 ? mixed >>> 16 : mixed & 0xffff) * 2 ** -16 - 0.5;
    const rounding = 1.5 * 2 ** 23;
    return (
      Math.fround(Math.fround(Math.fround((gradient[element] as number) * 2 ** exponent) + chance) + rounding) -
      rounding
    );
  });
}

const length = 40_001;
const values = Float32Array.from({ length }, (_, i) => Math.sin(i * 1.7) / (1 + (i % 97)));

describe('stochastically rounded gradients', () => {
  const memory = kernelMemory(pagesBytes + 8 * length);
  attachKernelMemory(memory, 0);
  const inMemory = new Float32Array(memory.buffer, pagesBytes, length);
  inMemory.set(values);
  const places = {
    'private memory': [values, new Int32Array(length)],
    'shared memory': [inMemory, new Int32Array(memory.buffer, pagesBytes + 4 * length, length)],
  } as const;

  for (const [what, [gradient, target]] of Object.entries(places)) {
    it(`have the same sum in ${what} as in a plain JavaScript reference implementation`, () => {
      const exponent = 11;
      for (const [start, end] of [
        [0, length],
        [0, 5],
        [5, 8],
        [3, 20_011],
      ] as const) {
        target.fill(-7);
        ditherSum(target, [gradient, gradient], [3, 9], { start, end, exponent });
        const [a, b] = [3, 9].map((key) => reference(values, key, { start, end, exponent })) as [
          Int32Array,
          Int32Array,
        ];
        assert.deepEqual([...target.subarray(start, end)], [...a.map((value, i) => value + (b[i] as number))]);
        assert.ok(
          target.subarray(end, end + 4).every((value) => value === -7),
          'elements outside the range are unchanged',
        );
      }
    });
  }

  it('are unbiased, even for values far smaller than one quantization step', () => {
    const small = new Float32Array(length).fill(0.01);
    const target = new Int32Array(length);
    let sum = 0;
    for (let step = 0; step < 20; step++) {
      ditherSum(target, [small], [roundingKey(step, 5)], { start: 0, end: length, exponent: 0 });
      sum += target.reduce((total, value) => total + value, 0);
    }
    const mean = sum / (20 * length);
    assert.ok(Math.abs(mean / 0.01 - 1) < 0.05, `${mean}`);
  });

  it('fit into 16 bits when summed over all shards', () => {
    const largest = new Float32Array([1, -1, 0.999_999_9]);
    const bits = new Int32Array(largest.buffer)[0] as number;
    for (const shards of [1, 2, 8, 100, 256]) {
      const exponent = scaleExponent(bits, shards, 16);
      const all = Array.from({ length: shards }, () => largest);
      const target = new Int32Array(3);
      ditherSum(
        target,
        all,
        all.map((_, shard) => roundingKey(1, shard)),
        { start: 0, end: 3, exponent },
      );
      assert.ok(
        target.every((value) => Math.abs(value) < 2 ** 15),
        `${shards}: ${target}`,
      );
    }
  });
});
