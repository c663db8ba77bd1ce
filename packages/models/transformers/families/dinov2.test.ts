import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import type { ImageFacts } from '../family.ts';
import { imageGraph } from '../image-graph.ts';
import { resizePositionEmbeddings } from '../position-embeddings.ts';
import { transformerFacts } from '../read-config.ts';
import { transformerWeights } from '../read-weights.ts';
import { originTensors } from '../write-weights.ts';

const sizes = { hidden_size: 2, mlp_ratio: 2, num_hidden_layers: 2, num_attention_heads: 1, patch_size: 4 };
const facts = transformerFacts({ model_type: 'dinov2', ...sizes }, 'a test') as ImageFacts;
const graph = imageGraph(facts, { height: 8, width: 8 });
const weights = randomWeights(graph);
const written = originTensors(graph, weights, facts);

const pair = (...values: number[]): Tensor => ({ shape: [2], data: Float32Array.from(values) });
const factorsOf = (block: number, branch: number): string =>
  `dinov2.encoder.layer.${block}.layer_scale${branch}.lambda1`;
const read = (tensors: ReadonlyMap<string, Tensor>) => transformerWeights(graph, { facts, tensors, what: 'it' });

test('a DINOv2 export includes the LayerScale and token tensors that transformers expects', () => {
  for (const block of [0, 1])
    for (const branch of [1, 2]) assert.deepEqual(written.get(factorsOf(block, branch)), pair(1, 1));
  const shapes = ['position_embeddings', 'cls_token', 'mask_token'].map(
    (name) => written.get(`dinov2.embeddings.${name}`)?.shape,
  );
  assert.deepEqual(shapes, [[1, 5, 2], [1, 1, 2], [1, 2]]); // biome-ignore format: three shapes
  assert.equal(written.has('dinov2.embeddings.position_embeddings.weight'), false);
  assert.deepEqual(read(written), weights);
});

test("loading DINOv2 multiplies each projection's weight and bias by its LayerScale factors", () => {
  const [ofAttention, ofMatrices] = [pair(2, 4), pair(8, 16)];
  const expected = new Map(weights);
  for (const [layer, { data: factors }] of Object.entries({ output: ofAttention, mlp2: ofMatrices })) {
    for (const name of ['kernel', 'bias'].map((part) => `backbone/block_1_${layer}/${part}`)) {
      const { shape, data } = weights.get(name) as Tensor;
      expected.set(name, { shape, data: data.map((value, i) => value * (factors[i % 2] as number)) });
    }
  }
  assert.deepEqual(read(new Map(written).set(factorsOf(1, 1), ofAttention).set(factorsOf(1, 2), ofMatrices)), expected);
});

test('DINOv2 weights with missing or misshapen position embeddings or class token are rejected', () => {
  const [positions, token] = ['dinov2.embeddings.position_embeddings', 'dinov2.embeddings.cls_token'];
  for (const tensors of [
    new Map([...written].filter(([name]) => name !== positions)),
    new Map(written).set(positions, { shape: [1, 4, 2], data: new Float32Array(8) }),
    new Map(written).set(token, { shape: [1, 1, 3], data: new Float32Array(3) }),
  ]) {
    assert.throws(() => read(tensors), { code: 'ModelInvalid', message: /position_embeddings\.weight: found nothing/ });
  }
});

test("DINOv2's position embeddings are downsampled without antialiasing, as in transformers", () => {
  const data = Float32Array.from({ length: 2 * 17 }, (_, i) => i * i);
  const found = read(new Map(written).set('dinov2.embeddings.position_embeddings', { shape: [1, 17, 2], data }));
  assert.deepEqual(
    found.get('backbone/places/embeddings'),
    resizePositionEmbeddings({ shape: [17, 2], data }, [2, 2], { tokens: 1, antialias: false }),
  );
});
