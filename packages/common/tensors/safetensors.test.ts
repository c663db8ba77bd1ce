import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { pythonWith } from '../../../test/support/python.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { collectGarbage } from '../system/collect-garbage.ts';
import { type NamedTensor, readFloatTensors, readSafetensors, writeSafetensors } from './safetensors.ts';

const tensors = fc
  .record({
    shape: fc.array(fc.nat(4), { maxLength: 4 }),
    type: fc.constantFrom(Float32Array, Int32Array, Float64Array),
  })
  .chain(({ shape, type }) => {
    const length = shape.reduce((product, size) => product * size, 1);
    return fc
      .uint8Array({ minLength: length * type.BYTES_PER_ELEMENT, maxLength: length * type.BYTES_PER_ELEMENT })
      .map((bytes): NamedTensor => ({ shape, data: new type(bytes.slice().buffer) }));
  });
const names = fc
  .oneof(fc.string(), fc.constantFrom('__proto__', 'constructor', 'ключ'))
  .filter((name) => name !== '__metadata__');
const files = fc.uniqueArray(fc.tuple(names, tensors), { selector: ([name]) => name, maxLength: 8 });

const bitsOf = ({ shape, data }: NamedTensor): unknown => [
  data.constructor.name,
  shape,
  Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('hex'),
];

test('a safetensors round trip is bitwise identical, from an array or a Buffer', () => {
  fc.assert(
    fc.property(files, fc.dictionary(fc.string(), fc.string()), (entries, metadata) => {
      const file = writeSafetensors(new Map(entries), metadata);
      for (const given of [file, Buffer.concat([file])]) {
        const read = readSafetensors(given, 'file');
        assert.deepEqual({ ...read.metadata }, { ...metadata });
        assert.equal(read.tensors.size, entries.length);
        for (const [name, tensor] of entries)
          assert.deepEqual(bitsOf(read.tensors.get(name) as NamedTensor), bitsOf(tensor));
      }
    }),
  );
});

test('equal tensors give identical safetensors files, regardless of their order', () => {
  fc.assert(
    fc.property(files, (entries) => {
      assert.deepEqual(writeSafetensors(new Map(entries)), writeSafetensors(new Map([...entries].reverse())));
    }),
  );
});

/** A file with this header before `bytes` bytes of tensors. */
function fileWith(header: unknown, bytes = 8): Uint8Array {
  const json = typeof header === 'string' ? header : JSON.stringify(header);
  const file = Buffer.alloc(8 + Buffer.byteLength(json) + bytes);
  file.writeBigUInt64LE(BigInt(Buffer.byteLength(json)));
  file.write(json, 8);
  return file;
}

const f32 = (begin: number, end: number, shape: unknown = [(end - begin) / 4]): object => ({
  dtype: 'F32',
  shape,
  data_offsets: [begin, end],
});
const lengthOf = (length: bigint): Uint8Array => {
  const file = Buffer.alloc(16);
  file.writeBigUInt64LE(length);
  return file;
};

const refused: readonly (readonly [what: string, file: Uint8Array, message: RegExp])[] = [
  ['being empty', new Uint8Array(), /found 0 bytes/],
  ['a header longer than the file', lengthOf(9n), /found a header of 9 bytes in a file of 16/],
  ['a header of 2^63 bytes', lengthOf(2n ** 63n), /found a header of 9223372036854775808 bytes/],
  ['a header that is not JSON', fileWith('{"a":'), /not a JSON object/],
  ['a header that is a list', fileWith([]), /not a JSON object/],
  [
    'metadata values that are not strings',
    fileWith({ __metadata__: { a: 1 }, b: f32(0, 8) }),
    /malformed __metadata__/,
  ],
  [
    'an unknown type',
    fileWith({ a: { ...f32(0, 8), dtype: 'F8' } }),
    /a: found dtype "F8"; expected F32, I32, F64, I64/,
  ],
  ['the dtype "toString"', fileWith({ a: { ...f32(0, 8), dtype: 'toString' } }), /found dtype "toString"/],
  ['null metadata', fileWith({ __metadata__: null, b: f32(0, 8) }), /malformed __metadata__/],
  ['metadata that is a string', fileWith({ __metadata__: 'a', b: f32(0, 8) }), /malformed __metadata__/],
  ['a non-integer size', fileWith({ a: f32(0, 8, [0.5, 4]) }), /a malformed entry/],
  ['no offsets', fileWith({ a: { dtype: 'F32', shape: [2] } }), /a: found a malformed entry/],
  ['three offsets', fileWith({ a: { ...f32(0, 8), data_offsets: [0, 4, 8] } }), /a malformed entry/],
  ['a negative size', fileWith({ a: f32(0, 8, [-2]) }), /a malformed entry/],
  ['a null entry', fileWith({ a: null }), /found dtype undefined/],
  ['a tensor beyond the end', fileWith({ a: f32(0, 12) }), /a: found bytes 0\.\.12 of 8/],
  ['a tensor that ends before it begins', fileWith({ a: f32(8, 4, []) }), /found bytes 8\.\.4/],
  ['a shape that does not match the byte length', fileWith({ a: f32(0, 8, [3]) }), /expected 12 bytes for shape \[3\]/],
  ['sizes whose product overflows', fileWith({ a: f32(0, 8, [2 ** 40, 2 ** 40]) }), /found bytes 0\.\.8 of 8/],
  [
    'overlapping tensors',
    fileWith({ a: f32(0, 8), b: f32(4, 8) }),
    /found a tensor at byte 4; expected the next one at byte 8/,
  ],
  ['two names for the same bytes', fileWith({ a: f32(0, 8), b: f32(0, 8) }), /found a tensor at byte 0/],
  [
    'a gap between tensors',
    fileWith({ a: f32(0, 4), b: f32(8, 12) }, 12),
    /found a tensor at byte 8; expected the next one at byte 4/,
  ],
  ['trailing bytes', fileWith({ a: f32(0, 4) }), /found 8 bytes of tensors; expected 4/],
];

for (const [what, file, message] of refused) {
  test(`a safetensors file is rejected for ${what}`, () => {
    assert.throws(() => readSafetensors(file, 'file'), { code: 'ModelInvalid', message });
  });
}

test('the safetensors reader accepts an empty tensor that starts at the same offset as another tensor', () => {
  const { tensors } = readSafetensors(fileWith({ a: f32(0, 8), empty: f32(0, 0) }), 'file');
  assert.deepEqual(Object.fromEntries([...tensors].map(([name, { shape }]) => [name, shape])), { a: [2], empty: [0] });
});

test('a safetensors file with overlapping tensors is rejected before any tensor is copied', () => {
  const names = Array.from({ length: 256 }, (_, i) => `a${i}`);
  const file = fileWith(Object.fromEntries(names.map((name) => [name, f32(0, 2 ** 20)])), 2 ** 20);
  collectGarbage();
  const before = process.memoryUsage().arrayBuffers;
  assert.throws(() => readSafetensors(file, 'file'), /found a tensor at byte 0; expected the next one at byte 1048576/);
  const copied = process.memoryUsage().arrayBuffers - before;
  // The message is given because assert otherwise reads this file to make one, which can take for ever.
  assert.ok(copied < 2 ** 24, `${copied} bytes were copied; expected fewer than ${2 ** 24}`);
});

test('a safetensors file truncated at any byte is rejected', () => {
  const file = writeSafetensors(new Map([['a', { shape: [2], data: Float32Array.of(1, 2) }]]));
  for (let length = 0; length < file.length; length++)
    assert.throws(() => readSafetensors(file.subarray(0, length), 'file'), ThawError);
});

test('reading float weights rejects an integer tensor', () => {
  const file = writeSafetensors(new Map([['a', { shape: [1], data: Int32Array.of(1) }]]));
  assert.throws(() => readFloatTensors(file, 'file'), /file: a: found another type; expected F32/);
});

const script = `
import json, sys
from safetensors import safe_open
with safe_open(sys.argv[1], framework='numpy') as file:
    print(json.dumps({name: [list(file.get_tensor(name).shape), file.get_tensor(name).ravel().tolist()] for name in file.keys()}))
`;

import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { largeTensor } from './large-tensor.ts';
import { safetensorsLength } from './safetensors.ts';

const python = await pythonWith(['numpy>=1.24,<3', 'safetensors>=0.4,<1']);

test("Python's safetensors reads the same values", {
  skip: typeof python === 'string' && python,
}, async (context) => {
  assert.ok(typeof python !== 'string');
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'a.safetensors');
  const written = new Map<string, NamedTensor>([
    ['backbone/a/kernel', { shape: [2, 3], data: Float32Array.of(1, -2, 3.5, 0, 1e-30, 6) }],
    ['head/counter', { shape: [], data: Int32Array.of(-7) }],
    ['slots', { shape: [2], data: Float64Array.of(0.1, 1 / 3) }],
  ]);
  await writeFile(file, writeSafetensors(written, { step: '3' }));
  const stdout = await python.run('-c', [script, file]);
  const expected = [...written].map(([name, { shape, data }]) => [name, [shape, [...data]]]);
  assert.deepEqual(JSON.parse(stdout), Object.fromEntries(expected));
});

test('16-bit floats are read as float32', () => {
  const bits = { F16: [0x3c00, 0xc500, 0x0001, 0x7bff, 0x7c00], BF16: [0x3f80, 0xc0a0, 0x0080, 0x7f7f, 0x7f80] };
  const expected = {
    F16: [1, -5, 2 ** -24, 65_504, Number.POSITIVE_INFINITY],
    BF16: [1, -5, 2 ** -126, (2 - 2 ** -7) * 2 ** 127, Number.POSITIVE_INFINITY],
  };
  for (const dtype of ['F16', 'BF16'] as const) {
    const file = fileWith({ a: { dtype, shape: [5], data_offsets: [0, 10] } }, 10);
    for (const [i, value] of bits[dtype].entries())
      new DataView(file.buffer, file.byteOffset + file.length - 10).setUint16(2 * i, value, true);
    assert.deepEqual([...(readFloatTensors(file, 'file').get('a')?.data ?? [])], expected[dtype]);
    assert.deepEqual(readSafetensors(file, 'file', { isOwned: true }), readSafetensors(file, 'file'));
  }
});

test('the safetensors reader rejects a BOOL tensor unless the caller asks to skip that tensor', () => {
  const file = fileWith({ a: f32(0, 4), mask: { dtype: 'BOOL', shape: [4], data_offsets: [4, 8] } });
  assert.throws(() => readFloatTensors(file, 'file'), /file: mask: found dtype "BOOL"; expected F32, /);
  assert.deepEqual([...readFloatTensors(file, 'file', (name) => name === 'mask').keys()], ['a']);
});

test('the safetensors reader in zero-copy mode copies only unaligned tensors', () => {
  const tensor = { shape: [2], data: BigInt64Array.of(-1n, 2n ** 40n) };
  const written = writeSafetensors(new Map([['a', tensor]]));
  for (const before of [8, 4]) {
    const file = Uint8Array.from([...new Uint8Array(before), ...written]).subarray(before);
    const read = readSafetensors(file, 'file', { isOwned: true }).tensors.get('a');
    assert.deepEqual([read, read?.data.buffer === file.buffer], [tensor, before === 8]);
  }
});

test('the safetensors writer stores a lazily loaded bfloat16 tensor as float32', () => {
  const data = Float32Array.of(1 + 2 ** -20, -3);
  const named = new Map([['large', largeTensor([2], { type: 'BF16' }, () => data)]]);
  const file = writeSafetensors(named, { step: '7' });
  assert.deepEqual(readSafetensors(file, 'the file').tensors.get('large'), { shape: [2], data });
  assert.equal(safetensorsLength(named, { step: '7' }), file.length);
});

test('the safetensors writer fills the tensors that the caller marks as blank with zeros', () => {
  const blank = Float32Array.of(3, 4);
  const around = (middle: Float32Array) =>
    new Map([Float32Array.of(1, 2), middle, Float32Array.of(5, 6)].map((data, i) => [`t${i}`, { shape: [2], data }]));
  assert.deepEqual(
    writeSafetensors(around(blank), {}, new Set([blank])),
    writeSafetensors(around(new Float32Array(2))),
  );
});
