import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { kernelMemory } from '@thaw/common/system/instantiate.ts';
import { roundedInteger } from '../../../../test/support/big-sum.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { scaleExponent } from './scale.ts';
import {
  attachKernelMemory,
  dequantizeRange,
  largestMagnitude,
  pagesBytes,
  quantizeSum,
  writeIntegers,
  writeNarrow,
  writeSum,
} from './vector-kernels.ts';

const bitsOf = (value: number): number => new Int32Array(Float32Array.of(value).buffer)[0] as number;
const floatOf = (bits: number): number => new Float32Array(Int32Array.of(bits).buffer)[0] as number;
const infinityBits = 0x7f800000;
const shardCounts = [1, 2, 3, 8, 1000, 4096];
/** Odd starts, single elements, and more than one block of 16,382. */
const ranges = [
  [0, 0],
  [0, 1],
  [1, 2],
  [3, 20],
  [2, 19],
  [1, 16_383],
  [0, 16_382],
  [1, 16_386],
  [7, 40_000],
] as const;

/** Puts numbers into memory that threads share, as in training, with room around that has to stay as it is. */
function sharedFloats(values: Iterable<number>): Float32Array {
  const list = Float32Array.from(values);
  const shared = new Float32Array(new SharedArrayBuffer(list.byteLength));
  shared.set(list);
  return shared;
}

/** Numbers that scale to ties, near-ties, integers and the smallest magnitudes. */
function delicate(exponent: number, largest: number): number[] {
  const unit = 2 ** -exponent;
  const scaled = [0, 0.5, 1, 1.5, 2.5, 3.5, 255.5, 4194303.5, 4194304.5, 8388607, 2 ** 25, 2 ** 29].flatMap((value) => {
    const bits = bitsOf(Math.fround(value * unit));
    return [bits - 1, bits, bits + 1].filter((beside) => beside >= 0).map(floatOf);
  });
  const denormals = [1, 2, 3, 0x7fffff, 0x800000, 0x800001].map(floatOf);
  const positive = [...scaled, ...denormals, largest].filter((value) => value <= largest);
  return positive.flatMap((value) => [value, -value]);
}

function eachExponent(visit: (exponent: number, largest: number) => void): void {
  for (let power = 0; power < 255; power++) {
    for (const mantissa of [1, 0x400000, 0x7fffff]) {
      const bits = (power << 23) | mantissa;
      for (const shards of shardCounts) visit(scaleExponent(bits, shards), floatOf(bits));
    }
  }
}

test('quantizing matches BigInt arithmetic at every exponent, including ties and denormals', () => {
  const seen = new Set<number>();
  eachExponent((exponent, largest) => {
    seen.add(exponent);
    const gradient = sharedFloats(delicate(exponent, largest));
    const target = new Int32Array(gradient.length);
    quantizeSum(target, [gradient], { start: 0, end: gradient.length, exponent });
    for (const [i, value] of gradient.entries()) {
      assert.equal(BigInt(target[i] as number), roundedInteger(value, exponent), `${value} x 2^${exponent}`);
    }
  });
  assert.ok(Math.min(...seen) === -110 && Math.max(...seen) === 125, `exponents ${Math.min(...seen)} to 125`);
});

test('dequantizing gives the correctly rounded float32 value at every scale exponent', () => {
  const sums = [0, 1, 2, 3, 2 ** 24 - 1, 2 ** 24 + 1, 2 ** 24 + 3, 2 ** 25 + 2, 2 ** 25 + 6, 2 ** 30 - 1, 2 ** 30];
  const signed = Int32Array.from(sums.flatMap((sum) => [sum, -sum]));
  const target = new Float32Array(signed.length);
  for (let exponent = -110; exponent <= 125; exponent++) {
    dequantizeRange(target, signed, { start: 0, end: signed.length, exponent });
    for (const [i, sum] of signed.entries()) {
      assert.equal(target[i], Math.fround(sum * 2 ** -exponent), `${sum} x 2^-${exponent}`);
    }
  }
});

const anyGradient = fc.array(fc.integer({ min: 0, max: infinityBits - 1 }), { minLength: 1, maxLength: 50 });

test('the kernel that quantizes and sums gradients matches a BigInt reference at any magnitude', () => {
  fc.assert(
    fc.property(fc.array(anyGradient, { minLength: 1, maxLength: 4 }), fc.nat(), (bits, signs) => {
      const length = Math.min(...bits.map((shard) => shard.length));
      const sign = (i: number): number => ((signs >> (i % 31)) & 1 ? -1 : 1);
      const shards = bits.map((shard) =>
        sharedFloats(shard.slice(0, length).map((value, i) => sign(i) * floatOf(value))),
      );
      const largest = Math.max(...shards.map((shard) => largestMagnitude(shard, { start: 0, end: length })));
      assert.equal(largest, Math.max(...bits.flatMap((shard) => shard.slice(0, length))));
      const exponent = scaleExponent(largest, shards.length);
      const target = new Int32Array(length);
      quantizeSum(target, shards, { start: 0, end: length, exponent });
      const wanted = target.map((_, i) =>
        Number(shards.reduce((sum, shard) => sum + roundedInteger(shard[i] as number, exponent), 0n)),
      );
      assert.deepEqual(target, wanted);
    }),
    { numRuns: 300 },
  );
});

/** Room for vectors of that many floats, one after the other: where the kernels reach them, and where they do not. */
const rooms = {
  'in kernel memory': (vectors: number, length: number): Float32Array[] => {
    const memory = kernelMemory(pagesBytes + vectors * length * 4);
    attachKernelMemory(memory, 1);
    return Array.from(
      { length: vectors },
      (_, i) => new Float32Array(memory.buffer, pagesBytes + i * length * 4, length),
    );
  },
  'outside kernel memory': (vectors: number, length: number): Float32Array[] =>
    Array.from({ length: vectors }, () => new Float32Array(new SharedArrayBuffer(length * 4))),
};

for (const [[start, end], [where, roomFor]] of ranges.flatMap((range) =>
  Object.entries(rooms).map((room) => [range, room] as const),
)) {
  test(`quantizing, summing and dequantizing modify only the range [${start}, ${end}) of a vector ${where}`, () => {
    const length = 40_010;
    const [gradient, made, floats] = roomFor(3, length) as [Float32Array, Float32Array, Float32Array];
    gradient.set(Array.from({ length }, (_, i) => ((i * 7919) % 2003) - 1001.5));
    const integers = Int32Array.from(gradient, (value) => Number(roundedInteger(value, 3)));
    const inside = (i: number): boolean => i >= start && i < end;

    const target = new Int32Array(made.buffer, made.byteOffset, length).fill(-77);
    quantizeSum(target, [gradient, gradient], { start, end, exponent: 3 });
    assert.deepEqual(
      [...target],
      [...integers].map((q, i) => (inside(i) ? 2 * q : -77)),
    );

    const part = target.subarray(start, end);
    writeSum(part, part, integers.subarray(start, end));
    assert.deepEqual(
      [...target],
      [...integers].map((q, i) => (inside(i) ? 3 * q : -77)),
    );

    floats.fill(0.25);
    dequantizeRange(floats, target, { start, end, exponent: 1 });
    assert.deepEqual(
      [...floats],
      [...integers].map((q, i) => (inside(i) ? (3 * q) / 2 : 0.25)),
    );
  });

  test(`16-bit integers survive conversion to int16 and back (elements [${start}, ${end}) of a vector ${where})`, () => {
    const length = 40_010;
    const [wide, other] = roomFor(2, length).map(
      ({ buffer, byteOffset }) => new Int32Array(buffer, byteOffset, length),
    ) as [Int32Array, Int32Array];
    wide.set(Array.from({ length }, (_, i) => ((i * 7919) % 65_536) - 32_768));
    const sent = new Int16Array(end - start);
    writeNarrow(sent, wide.subarray(start, end));
    assert.deepEqual([...sent], [...wide.subarray(start, end)]);

    other.fill(5);
    writeIntegers(other.subarray(start, end), sent);
    writeSum(other.subarray(start, end), other.subarray(start, end), sent);
    assert.deepEqual(
      [...other],
      Array.from(wide, (value, i) => (i >= start && i < end ? 2 * value : 5)),
    );
  });

  test(`largestMagnitude reads only the elements [${start}, ${end}) of a vector ${where}`, () => {
    for (const at of new Set([start, end - 1])) {
      const [gradient] = roomFor(1, 40_010) as [Float32Array];
      gradient.fill(1);
      if (start > 0) gradient[start - 1] = 5;
      gradient[end] = 5;
      if (start < end) gradient[at] = -3;
      assert.equal(largestMagnitude(gradient, { start, end }), start < end ? bitsOf(3) : 0);
    }
  });
}

test('largestMagnitude ranks NaN and infinity above every finite number', () => {
  const number = sharedFloats([1, floatOf(infinityBits - 1)]);
  for (const value of [Number.NaN, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY]) {
    assert.ok(largestMagnitude(sharedFloats([3, value, 1]), { start: 0, end: 3 }) >= infinityBits);
  }
  assert.equal(largestMagnitude(number, { start: 0, end: 2 }), infinityBits - 1);
});

test('the integer sum kernel wraps around on int32 overflow', () => {
  const target = Int32Array.of(2 ** 31 - 1, -(2 ** 31));
  writeSum(target, Int32Array.of(1, -1), target);
  assert.deepEqual([...target], [-(2 ** 31), 2 ** 31 - 1]);
});

test('loading the vector kernels on a CPU without SIMD fails with an error that names WebAssembly SIMD', {
  skip: process.arch !== 'x64' && 'the switch is for x64',
}, async () => {
  const url = new URL('./vector-kernels.ts', import.meta.url);
  const script = `import(${JSON.stringify(url)}).then(({ loadVectorKernels }) => loadVectorKernels())`;
  const flags = ['--no-enable-sse4-1', '--no-enable-sse4-2', '--no-enable-avx', '--import', 'tsx', '--eval', script];
  await assert.rejects(promisify(execFile)(process.execPath, flags), /EngineUnavailable.*WebAssembly SIMD/s);
});
