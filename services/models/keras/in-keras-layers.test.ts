import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layerChain } from '@thaw/common/testing/layer-chain.ts';
import { inKerasLayers } from './in-keras-layers.ts';

test('only convolutions with replicate padding are rewritten', () => {
  const settings = { filters: 2, kernel_size: 3, padding: 'same' };
  const graph = layerChain(
    [4, 4, 4, 2],
    ['edge', 'Conv3D', { ...settings, time_padding: 'edge' }],
    ['zeros', 'Conv3D', settings],
  );
  const { layers } = inKerasLayers(graph);
  assert.deepEqual(
    layers.slice(-2).map(({ path, config }) => `${path} ${config.padding}`),
    ['backbone/edge valid', 'backbone/zeros same'],
  );
});
