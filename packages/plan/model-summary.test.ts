import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { tinyGraph } from '../../test/support/fixtures/tiny-graph.ts';
import { modelSummary } from './model-summary.ts';

test('a model summary lists the input shape, blocks, layers and the layers at which a head can attach', () => {
  const graph = tinyGraph();
  const model = { graph, preprocessing: undefined, modelName: 'tiny', defaultCut: 'block3_conv', origin: 'here' };
  const summary = modelSummary('file:a', model as never);
  assert.deepEqual(
    [summary.inputShape, summary.input, summary.cut],
    [[24, 24, 3], { height: 24, width: 24 }, 'block3_conv'],
  );
  assert.deepEqual(
    summary.blocks.map(({ last }) => last),
    summary.blocks.map((_, i, { length }) => length - i),
  );
  assert.deepEqual(summary.blocks.at(-1)?.cut, 'block3_conv');
  const kept = summary.layers.filter((layer) => layer.kept);
  assert.equal(
    summary.parametersToCut,
    kept.reduce((sum, { parameters }) => sum + parameters, 0),
  );
  // The head has three outputs of sixteen features, and biases.
  assert.equal(summary.parameters - summary.parametersToCut, 3 * 16 + 3);
  assert.match(summary.preparation, /no preprocessing/);
  const earlier = modelSummary('file:a', model as never, summary.blocks[0]?.cut);
  assert.equal(earlier.blocks.length, 1);
  assert.ok(earlier.parametersToCut < summary.parametersToCut);
  // A kernel of 3 x 3 x 3 x 8, and four vectors of the normalisation.
  const layers = ['backbone/block1_conv', 'backbone/block1_bn'];
  const block = { name: 'block1', last: 3, cut: 'block1_relu', outputShape: [12, 12, 8], layers, parameters: 216 + 32 };
  assert.deepEqual(summary.blocks[0], block);
  const layer = {
    path: layers[0],
    kind: 'Conv2D',
    outputShape: [12, 12, 8],
    parameters: 216,
    cutPoint: true,
    kept: true,
  };
  assert.deepEqual(summary.layers[1], layer);
  assert.deepEqual(
    [summary.preprocessing, summary.preparation.endsWith(`. ${summary.likelyPreprocessing}`)],
    [null, true],
  );
});

test("a text model's summary states the default and maximum sequence length", () => {
  const described = (graph: object) =>
    modelSummary('file:a', { graph, preprocessing: { tokens: 8 }, defaultCut: 'input' } as never).preparation;
  const tokens = ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }] as const;
  const places = ['places', 'Positions', { input_dim: 20 }] as const;
  assert.equal(described(layerChain([8], tokens, places)), '8 tokens, or up to 20 with model.input.tokens');
  assert.equal(described(layerChain([8], tokens)), '8 tokens');
  const model = { graph: layerChain([8], tokens), preprocessing: { tokens: 8 }, defaultCut: 'input' };
  const { input, preprocessing, likelyPreprocessing } = modelSummary('file:a', model as never);
  assert.deepEqual([input, preprocessing, likelyPreprocessing], [undefined, { tokens: 8 }, undefined]);
  assert.throws(() => described(layerChain([8, 2])), /an input of shape \[8,2\].*no task/);
});
