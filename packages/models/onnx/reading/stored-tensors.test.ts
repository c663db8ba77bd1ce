import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OnnxModel, StoredTensor } from './onnx-model.ts';
import { dataFileNames, readTensor } from './stored-tensors.ts';
import { aTensor } from './testing/an-onnx-file.ts';

/** Bytes at an unaligned offset, as they may be in a file. */
const bytes = (hex: string): Uint8Array => Buffer.from(`00${hex.replaceAll(' ', '')}`, 'hex').subarray(1);
const files = new Map([['data', bytes('ffff 0000803f 000000c0')]]);
const read = (fields: Partial<StoredTensor>) => readTensor(aTensor(fields), files).data;
const beside = (offset: number): Partial<StoredTensor> => ({
  external: Object.entries({ location: 'data', offset: String(offset) }).map(([key, value]) => ({ key, value })),
});
const [asFractions, asWhole] = [Float32Array.of(1, -2), Float64Array.of(1, -2)];

test('raw ONNX tensor data is read as float32 for float types and as float64 for integer types', () => {
  for (const [dataType, hex, expected] of [
    [1, '0000803f 000000c0', asFractions],
    [2, '01 fe', Float64Array.of(1, 254)],
    [3, '01 fe', asWhole],
    [6, '01000000 feffffff', asWhole],
    [7, '0100000000000000 feffffffffffffff', asWhole],
    [9, '01 00', Float64Array.of(1, 0)],
    [10, '003c 00c0', asFractions],
    [11, '000000000000f03f 00000000000000c0', asFractions],
    [16, '803f 00c0', asFractions],
  ] as const) {
    assert.deepEqual(read({ dataType, raw: bytes(hex) }), expected, `type ${dataType}`);
  }
});

test('ONNX tensor values are read from typed fields, including float16, and from external data', () => {
  assert.deepEqual(read({ floats: [1, -2] }), asFractions);
  assert.deepEqual(read({ dataType: 11, doubles: [1, -2] }), asFractions);
  assert.deepEqual(read({ dataType: 6, ints: [1, -2] }), asWhole);
  assert.deepEqual(read({ dataType: 7, longs: [1, -2] }), asWhole);
  assert.deepEqual(read({ dataType: 10, ints: [0x3c00, 0xc000] }), asFractions);
  assert.deepEqual(read(beside(2)), asFractions);
  assert.deepEqual(read({ dims: [0] }), new Float32Array());
});

test('the error for an ONNX tensor with an unsupported type or a wrong size names the tensor', () => {
  for (const [fields, code, message] of [
    [{ dataType: 8 }, 'NotSupported', /^w: .*type 8; .*float32$/],
    [{ floats: [1, 2, 3] }, 'ModelInvalid', /^w: found 3 .*expected 2 .*\[2\]$/],
    [{ raw: bytes('0000803f') }, 'ModelInvalid', /^w: found 1 .*expected 2 .*\[2\]$/],
    [{ floats: [1, 2], dims: [-1, -2] }, 'ModelInvalid', /for the shape \[-1,-2\]$/],
    [beside(3), 'ModelInvalid', /^w: .*10 bytes in data; .* 3 to 11$/],
    [beside(-1), 'ModelInvalid', /byte -1 to 7$/],
  ] as const) {
    assert.throws(() => read(fields), { code, message });
  }
});

test('ONNX import finds all external data files that a model refers to, without duplicates', () => {
  const within = (value: string) => aTensor({ external: [{ key: 'location', value }] });
  const nodes = [{ attribute: [{ tensor: null }, { tensor: within('constants') }] }];
  const tensors = [within('weights'), aTensor({}), within('weights')];
  assert.deepEqual(dataFileNames({ tensors, nodes } as unknown as OnnxModel, 'net.onnx'), ['weights', 'constants']);
});
