import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeWeights, type StoredWeight } from './weights-manifest.ts';

const float = (name: string, ...shape: number[]): StoredWeight => ({ name, shape, dtype: 'float32' });
const bytesOf = (...values: number[]): Uint8Array => new Uint8Array(Float32Array.from(values).buffer);

test('tfjs weights are decoded from a Uint8Array or a Buffer, even at an unaligned offset', () => {
  const specs = [float('a', 2), float('scalar'), float('none', 0, 3), float('b', 1, 3)];
  const bytes = bytesOf(1, 2, 3, 4, 5, 6);
  const odd = new Uint8Array(bytes.length + 1);
  odd.set(bytes, 1);
  for (const given of [
    bytes,
    Buffer.from(bytes),
    Buffer.concat([bytes.subarray(0, 3), bytes.subarray(3)]),
    odd.subarray(1),
  ]) {
    const weights = decodeWeights(specs, given, 'w');
    assert.deepEqual([...(weights.get('a')?.data ?? [])], [1, 2]);
    assert.deepEqual([...(weights.get('scalar')?.data ?? [])], [3]);
    assert.deepEqual(weights.get('none')?.data.length, 0);
    assert.deepEqual([...(weights.get('b')?.data ?? [])], [4, 5, 6]);
    assert.deepEqual(weights.get('b')?.shape, [1, 3]);
  }
});

test('decoded tfjs weights do not share memory with the input buffer', () => {
  const bytes = Buffer.from(bytesOf(1));
  const { data } = decodeWeights([float('a', 1)], bytes, 'w').get('a') ?? { data: [] };
  bytes.fill(0);
  assert.equal(data[0], 1);
});

test('tfjs weights quantized to uint8, uint16 or float16 are decoded to float32', () => {
  for (const [quantization, stored, expected] of [
    [{ dtype: 'uint8', scale: 0.5, min: -3 }, Uint8Array.of(0, 255), [-3, 124.5]],
    [{ dtype: 'uint16', scale: 0.25, min: 2 }, Uint16Array.of(1, 65_535), [2.25, 16_385.75]],
    [
      { dtype: 'float16' },
      Uint16Array.of(0x3c00, 0xc100, 0x7bff, 0x0400, 0x8003),
      [1, -2.5, 65_504, 2 ** -14, -3 * 2 ** -24],
    ],
  ] as const) {
    const weights = decodeWeights([{ ...float('a', stored.length), quantization }], new Uint8Array(stored.buffer), 'w');
    assert.deepEqual(weights.get('a')?.data, Float32Array.from(expected), quantization.dtype);
  }
});

const refused: readonly (readonly [what: string, specs: unknown, bytes: Uint8Array, message: RegExp])[] = [
  ['a truncated file', [float('a', 2)], bytesOf(1), /^w is truncated: a ends at byte 8, the file has 4$/],
  ['a truncated value', [float('a', 1)], bytesOf(1).subarray(1), /^w is truncated: a ends at byte 4, the file has 3$/],
  ['surplus bytes', [float('a', 1)], bytesOf(1, 2), /^w: found 8 bytes; expected 4 for its tensors$/],
  ['an unknown type', [{ ...float('a', 1), dtype: 'complex64' }], bytesOf(1), /^w: a: found type complex64/],
  [
    'a type named like an Object.prototype key',
    [{ ...float('a', 1), dtype: 'constructor' }],
    bytesOf(1),
    /found type constructor/,
  ],
  ['a duplicate tensor name', [float('a', 1), float('a', 1)], bytesOf(1, 2), /^w: two tensors are called a$/],
  ['a negative size', [float('a', -1)], bytesOf(), /^w: found the weight entry .*"shape":\[-1\]/],
  ['a shape that is not a list', [{ ...float('a'), shape: 'big' }], bytesOf(), /"shape":"big"/],
  ['a null entry', [null], bytesOf(), /^w: found the weight entry \{\}; expected name, shape, dtype$/],
  ['a NaN weight', [float('a', 2)], bytesOf(1, Number.NaN), /^w: a: found NaN at element 1; expected finite/],
  [
    'an invalid scale',
    [{ ...float('a', 1), quantization: { dtype: 'uint8', scale: 'big' } }],
    Uint8Array.of(1),
    /^w: a: found NaN at element 0; expected finite weights$/,
  ],
  [
    'a float16 infinity',
    [{ ...float('a', 1), quantization: { dtype: 'float16' } }],
    Uint8Array.of(0, 0x7c),
    /^w: a: found Infinity at element 0; expected finite weights$/,
  ],
  ['a float16 NaN', [{ ...float('a', 1), quantization: { dtype: 'float16' } }], Uint8Array.of(1, 0x7c), /found NaN/],
  ['a fractional size', [float('a', 0.5, 2)], bytesOf(1), /^w: found the weight entry /],
  ['an entry without a type', [{ name: 'a', shape: [1] }], bytesOf(1), /^w: found the weight entry /],
  ['an entry without a name', [{ shape: [1], dtype: 'float32' }], bytesOf(1), /^w: found the weight entry /],
  ['a huge size', [float('a', 2 ** 40, 2 ** 40)], bytesOf(1), /^w is truncated/],
];

for (const [what, specs, bytes, message] of refused) {
  test(`decoding tfjs weights fails for ${what}`, () => {
    assert.throws(() => decodeWeights(specs as StoredWeight[], bytes, 'w'), { code: 'ModelInvalid', message });
  });
}
