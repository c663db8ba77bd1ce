import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layerChain } from '@thaw/common/testing/layer-chain.ts';
import { drawnWeights } from '@thaw/trainer/testing/small-network.ts';
import { digestOfNetwork } from './network-digest.ts';

test('the digest depends on settings and values, but not on the order of the weights', () => {
  const graphOf = (activation: string) => layerChain([3], ['dense', 'Dense', { units: 2, activation }]);
  const graph = graphOf('relu');
  const weights = drawnWeights(graph);
  const digest = digestOfNetwork(graph, weights);
  assert.equal(digestOfNetwork(graph, new Map([...weights].reverse())), digest);
  assert.notEqual(digestOfNetwork(graphOf('tanh'), weights), digest);
  assert.notEqual(digestOfNetwork(graph, drawnWeights(graph, 1)), digest);
});
