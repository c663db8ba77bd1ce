import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import {
  classifierInput,
  embeddingDimension,
  l2Normalize,
  lastTokenStates,
  pooled,
  upToEmbedding,
  wholePrefix,
} from './embedding-output.ts';
import { layerChain } from './testing/layer-chain.ts';

const matrices = fc
  .integer({ min: 1, max: 5 })
  .chain((width) =>
    fc.array(fc.array(fc.integer({ min: -99, max: 99 }), { minLength: width, maxLength: width }), { minLength: 1 }),
  );

it('mean, max, first and last pooling reduce a sequence of vectors to the expected embedding', () => {
  const property = fc.property(matrices, (rows) => {
    const columns = (rows[0] ?? []).map((_, i) => rows.map((row) => row[i] as number));
    const expected = {
      mean: columns.map((column) => column.reduce((a, b) => a + b) / column.length),
      max: columns.map((column) => Math.max(...column)),
      first: rows[0] ?? [],
      last: rows.at(-1) ?? [],
    };
    for (const pooling of ['mean', 'max', 'first', 'last'] as const) {
      const found = pooled(Float32Array.from(rows.flat()), columns.length, pooling);
      assert.deepEqual(found, Float32Array.from(expected[pooling]));
    }
  });
  fc.assert(property, { seed: 1 });
});

it('L2 normalization scales an embedding to unit length, and leaves a zero vector unchanged', () => {
  assert.deepEqual(l2Normalize(Float32Array.of(3, -4)), Float32Array.of(0.6, -0.8));
  assert.deepEqual(l2Normalize(new Float32Array(2)), new Float32Array(2));
});

it("a model's embedding is taken before the final dropout and classifier layers", () => {
  const graph = layerChain(
    [5, 3],
    ['hidden', 'Dense', { units: 4 }],
    ['drop', 'Dropout', { rate: 0.5 }],
    ['end', 'Dense', { units: 2 }],
    ['softmax', 'Softmax'],
  );
  const layer = classifierInput(graph);
  assert.deepEqual([layer, embeddingDimension(graph, { layer })], ['backbone/hidden', 4]);
  const partition = { prefix: ['backbone/input', layer], suffix: [], boundary: [layer], boundaryFloats: 20 };
  assert.deepEqual(wholePrefix(upToEmbedding(graph, layer)), partition);
  assert.deepEqual(upToEmbedding(graph, layer), layerChain([5, 3], ['hidden', 'Dense', { units: 4 }]));
});

it("per-token embeddings are taken from the model's last hidden states", () => {
  for (const [name, kind] of [
    ['predictions', 'Dense'],
    ['vocabulary', 'Dense'],
    ['softmax', 'Softmax'],
    ['first', 'TakeToken'],
  ] as const) {
    const graph = layerChain([5, 3], ['states', 'LayerNormalization'], [name, kind, { units: 9 }]);
    assert.equal(lastTokenStates(graph), 'backbone/states', name);
  }
});
