import assert from 'node:assert/strict';
import { test } from 'node:test';
import { floats, hdf5Bytes, putLegacyLayer } from '../../../test/support/fixtures/hdf5-bytes.ts';
import { bytesInMemory } from './keras-bytes.ts';
import { withHdf5 } from './keras-hdf5.ts';
import { legacyLayers } from './keras-legacy-weights.ts';

test('the weights of a nested model in a legacy Keras HDF5 file are grouped by inner layer', async () => {
  for (const listed of ['base', ['base', 'top_level_model_weights']]) {
    const bytes = await hdf5Bytes((file) => {
      file.create_attribute('layer_names', listed);
      putLegacyLayer(file, 'base', {
        'conv/kernel:0': floats([1]),
        'bn/gamma:0': floats([1]),
        'conv/bias:0': floats([1]),
      });
      putLegacyLayer(file, 'top_level_model_weights', { 'scale:0': floats([1]) });
    });
    const layers = await withHdf5(bytesInMemory(bytes), 'm.h5', (root) => legacyLayers(root, 'm.h5'));
    assert.deepEqual(
      layers?.map(({ name, arrays }) => `${name}: ${arrays.map((array) => array.name)}`),
      ['base/conv: kernel,bias', 'base/bn: gamma', 'top_level_model_weights: scale'],
    );
  }
});
