import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { withAdapterWeights } from './adapted-model.ts';

const weightsOf = (name: string) => new Map([[name, { shape: [1], data: new Float32Array(1) }]]);

test('a model loaded with adapters has both the base weights and the adapter weights', () => {
  const joined = (ofSource: string, ofAdapters: string) =>
    withAdapterWeights(
      {
        graph: layerChain([1]),
        weights: weightsOf('kernel'),
        digest: `sha256:${ofSource}`,
        defaultCut: '',
        origin: '',
      },
      { weights: weightsOf('down'), digest: `sha256:${ofAdapters}` },
    );
  assert.deepEqual([...joined('a', 'b').weights.keys()], ['kernel', 'down']);
  assert.equal(new Set([joined('a', 'b'), joined('a', 'c'), joined('c', 'b')].map(({ digest }) => digest)).size, 3);
});
