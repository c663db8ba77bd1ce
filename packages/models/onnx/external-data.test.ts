import assert from 'node:assert/strict';
import { test } from 'node:test';
import { externalData } from './external-data.ts';

interface Place {
  readonly external: readonly { readonly value: string }[];
}

test('large ONNX tensors are split across external data files at the recorded offsets', () => {
  const external = externalData('model.onnx', 4000);
  assert.equal(external.put(new Uint8Array(1020)), undefined);
  const constants = [1028, 2000, 1024, 9000, 1024].map((length, i) => new Uint8Array(length).fill(i + 1));
  const places = constants.map((bytes) => (external.put(bytes) as Place).external.map(({ value }) => value));
  assert.deepEqual(
    places.map(([file, offset]) => `${file} ${offset}`),
    ['model.onnx_data 0', 'model.onnx_data 1088', 'model.onnx_data_1 0', 'model.onnx_data_2 0', 'model.onnx_data_3 0'],
  );
  for (const [i, [file = '', offset, length]] of places.entries()) {
    const stored = new Uint8Array(Buffer.concat(external.files.get(file) ?? []));
    assert.deepEqual(stored.subarray(Number(offset), Number(offset) + Number(length)), constants[i]);
  }
});

test('an external data file can be filled exactly to its size limit', () => {
  const external = externalData('model.onnx', 2048);
  for (const length of [1024, 1024]) external.put(new Uint8Array(length));
  assert.deepEqual([...external.files.keys()], ['model.onnx_data']);
});

test('ONNX export starts a new external data file if a tensor would not fit after alignment', () => {
  const external = externalData('model.onnx', 1028 + 1024);
  external.put(new Uint8Array(1028));
  assert.deepEqual(external.put(new Uint8Array(1024)), {
    dataLocation: 1,
    external: [
      { key: 'location', value: 'model.onnx_data_1' },
      { key: 'offset', value: '0' },
      { key: 'length', value: '1024' },
    ],
  });
});
