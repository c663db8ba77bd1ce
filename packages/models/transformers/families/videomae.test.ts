import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { clipGraph } from '../clip-graph.ts';
import { exportedConfig } from '../exported-config.ts';
import { type ClipFacts, isImageTransformer, type Tensors } from '../family.ts';
import { transformerFacts } from '../read-config.ts';

// Clips have two patches along each axis, plus an ignored remainder.
const config = {
  model_type: 'videomae',
  architectures: ['VideoMAEForVideoClassification'],
  num_frames: 5,
  image_size: 10,
  hidden_size: 4,
  intermediate_size: 4,
  num_hidden_layers: 1,
  num_attention_heads: 1,
  patch_size: 4,
};

function networkOf(changes: object = {}) {
  const facts = transformerFacts({ ...config, ...changes }, 'a test') as ClipFacts;
  return { facts, graph: clipGraph(facts, { frames: 5, height: 10, width: 10 }) };
}

function folded(tensors: Tensors): Tensors {
  const { facts, graph } = networkOf();
  facts.family.fold?.(tensors, facts, graph);
  return tensors;
}

test("VideoMAE's use_mean_pooling setting adds pooling before the final layer normalization", () => {
  const endOf = (changes: object): string[] => {
    const { layers } = networkOf(changes).graph;
    const last = layers.slice(layers.findIndex(({ path }) => path === 'backbone/block_0_add2') + 1);
    return last.map(({ kind, config: own, outputShape }) => `${kind} ${own.epsilon ?? outputShape}`);
  };
  assert.deepEqual(endOf({}), ['Reshape 2,2,2,4', 'GlobalAveragePooling3D 4', 'LayerNormalization 0.00001', 'Dense 2']);
  assert.deepEqual(endOf({ use_mean_pooling: false }), ['LayerNormalization 1e-12', 'Reshape 2,2,2,4']);
});

test("VideoMAE's position embeddings are sinusoids of the patch index", () => {
  const waves = [0, 1, 2, 3, 4, 5, 6, 7].flatMap((place) =>
    [place, place / 100].flatMap((angle) => [Math.sin(angle), Math.cos(angle)]),
  );
  assertNear(folded(new Map()).get('videomae.embeddings.position_embeddings.weight')?.data ?? [], waves);
});

test('attention biases load from older VideoMAE files, which store only q_bias and v_bias', () => {
  const within = 'videomae.encoder.layer.0.attention.attention';
  const filled = (value: number) => ({ shape: [4], data: new Float32Array(4).fill(value) });
  const tensors = folded(new Map().set(`${within}.q_bias`, filled(1)).set(`${within}.v_bias`, filled(2)));
  assert.deepEqual(
    ['query', 'key', 'value'].map((part) => tensors.get(`${within}.${part}.bias`)),
    [1, 0, 2].map(filled),
  );
});

test('no transformers config is exported for a VideoMAE model', () => {
  const { facts, graph } = networkOf();
  assert.deepEqual([isImageTransformer(facts), exportedConfig(graph, config, ['no', 'yes'])], [false, null]);
});
