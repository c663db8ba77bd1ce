import assert from 'node:assert/strict';
import { test } from 'node:test';
import { floats, groupAt, hdf5Bytes, putArray } from '../../../test/support/fixtures/hdf5-bytes.ts';
import { keras3Layers } from './keras-3-weights.ts';
import { bytesInMemory } from './keras-bytes.ts';
import { withHdf5 } from './keras-hdf5.ts';

/** Groups with their stored name, if any, and their number of arrays. */
const groups: readonly (readonly [place: string, name: string | null, arrays: number])[] = [
  ['layers/dense', 'first', 11],
  ['layers/dense_1', null, 1],
  ['layers/dense_2', null, 1],
  ['layers/functional', 'base', 0],
  ['layers/functional/part', 'inner', 1],
  ['layers/functional/unnamed', null, 1],
  ...['optimizer', 'metrics', '_metrics', 'compile_metrics', 'loss_tracker', 'layers/dense/seed_generator'].map(
    (place) => [place, 'of training', 1] as const,
  ),
];

test('layers that are unnamed in a Keras 3 weights file get their names from the model config', async () => {
  const bytes = await hdf5Bytes((file) => {
    file.create_group('layers');
    putArray(file, 'steps', floats([1]));
    putArray(file.create_group('vars'), '0', floats([1], 7));
    for (const [place, name, arrays] of groups) {
      file.create_group(place);
      const vars = groupAt(file, place).create_group('vars');
      if (name !== null) vars.create_attribute('name', name);
      for (let i = 0; i < arrays; i++) putArray(vars, String(i), floats([1], i));
    }
  });
  const names = new Map([['layers/dense_1', 'second']]);
  const layers = await withHdf5(bytesInMemory(bytes), 'm.h5', (root) => keras3Layers(root, names));
  assert.deepEqual(
    layers?.map(({ name, kind, counter, arrays }) => [name, kind, counter, arrays.map(({ tensor }) => tensor.data[0])]),
    [
      [null, '', 0, [7]],
      ['first', 'dense', 0, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]],
      ['second', 'dense', 1, [0]],
      [null, 'dense', 2, [0]],
      ['base/inner', 'part', 0, [0]],
      [null, 'unnamed', 0, [0]],
    ],
  );
});
