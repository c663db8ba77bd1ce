import assert from 'node:assert/strict';
import { test } from 'node:test';
import { floats, hdf5Bytes, putArray, type Write } from '../../../test/support/fixtures/hdf5-bytes.ts';
import { bytesInMemory } from './keras-bytes.ts';
import { type Group, withHdf5 } from './keras-hdf5.ts';

const read = async <T>(write: Write, use: (root: Group) => T): Promise<T> =>
  withHdf5(bytesInMemory(await hdf5Bytes(write)), 'm.h5', use);

test('the HDF5 reader reads integer scalars, float scalars and empty arrays', async () => {
  const write: Write = (file) => {
    putArray(file, 'fraction', floats([], 0.25));
    file.create_dataset({ name: 'count', data: BigInt64Array.of(7n), shape: [], dtype: '<q' });
    putArray(file, 'empty', floats([0, 3]));
  };
  assert.deepEqual(await read(write, (root) => ['fraction', 'count', 'empty'].map((key) => root.array(key))), [
    { shape: [], data: Float32Array.of(0.25) },
    { shape: [], data: Float32Array.of(7) },
    { shape: [0, 3], data: new Float32Array() },
  ]);
});

test('the HDF5 reader rejects a group where an array is expected, and vice versa', async () => {
  const write: Write = (file) => putArray(file.create_group('layer'), 'bias', floats([1]));
  for (const [use, message] of [
    [(root: Group) => root.array('layer'), 'm.h5: layer: found a group; expected an array'],
    [(root: Group) => root.array('gone'), 'm.h5: gone: found nothing; expected an array'],
    [(root: Group) => root.group('layer')?.group('bias'), 'm.h5: layer/bias: found an array; expected a group'],
  ] as const) {
    await assert.rejects(read<unknown>(write, use), { code: 'ModelInvalid', message });
  }
});

test('HDF5 groups may be nested at most 32 levels deep', async () => {
  const nested: Write = (file) => {
    for (let depth = 1; depth <= 33; depth++) file.create_group('/a'.repeat(depth));
  };
  const below = (depth: number) => (root: Group) => root.group(Array(depth).fill('a').join('/'))?.keys();
  assert.deepEqual(await read(nested, below(32)), ['a']);
  await assert.rejects(read(nested, below(33)), { code: 'ModelInvalid', message: /nested .*\b32\b/ });
});

test('the HDF5 reader rejects a compressed array that expands to over 100 times the file size', async () => {
  const packed =
    (length: number): Write =>
    (file) =>
      void file.create_dataset({
        name: 'zeros',
        data: new Float32Array(length),
        chunks: [length],
        compression: 'gzip',
      });
  const lengthOf = (root: Group): number => root.array('zeros').data.length;
  assert.equal(await read(packed(20_000), lengthOf), 20_000);
  await assert.rejects(read(packed(500_000), lengthOf), /zeros: .* 2000000 bytes/);
});

test('the HDF5 reader rejects an uncompressed array that claims to be larger than the file', async () => {
  const hollow: Write = (file) =>
    file.create_dataset({ name: 'hollow', data: new Float32Array(1), maxshape: [null], chunks: [1] }).resize([20_000]);
  await assert.rejects(
    read(hollow, (root) => root.array('hollow')),
    /hollow: .* 80000 bytes/,
  );
});

test('the HDF5 reader reads a very large array correctly', async () => {
  const width = 2 ** 21 + 1;
  const values = new Float32Array(2 * width).fill(1, 0, width).fill(2, width);
  const { data } = await read(
    (file) => putArray(file, 'large', [[2, width], values]),
    (root) => root.array('large'),
  );
  assert.deepEqual([data[0], data[width - 1], data[width], data.at(-1)], [1, 1, 2, 2]);
});
