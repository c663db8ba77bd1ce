import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { digestOfModel } from './model-digest.ts';

test('a model digest depends on layer settings and weight values, but not on weight order', () => {
  const graphOf = (activation: string) => layerChain([3], ['dense', 'Dense', { units: 2, activation }]);
  const graph = graphOf('relu');
  const weights = randomWeights(graph);
  const digest = digestOfModel(graph, weights);
  assert.equal(digestOfModel(graph, new Map([...weights].reverse())), digest);
  assert.notEqual(digestOfModel(graphOf('tanh'), weights), digest);
  assert.notEqual(digestOfModel(graph, randomWeights(graph, 1)), digest);
});
