// An exported mean-pooled classifier, read as the ordinary transformers model that other programs see.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { configWithPooling } from '@thaw/models/transformers/pooling-block.ts';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import { transformerWeights } from '@thaw/models/transformers/read-weights.ts';
import { originName } from '@thaw/models/transformers/tensor-names.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { originTensors } from '@thaw/models/transformers/write-weights.ts';
import { caseValues, layerOutput } from '../support/layer-gradients.ts';

const bert = { hidden_size: 8, intermediate_size: 4, num_hidden_layers: 1, num_attention_heads: 2 };
const sizes = { bert, roberta: bert, distilbert: { dim: 8, hidden_dim: 4, n_layers: 1, n_heads: 2 } };
const classifier = { architectures: ['XForSequenceClassification'], id2label: { 0: 'a', 1: 'b', 2: 'c' } };
const what = 'the export';
const factsOf = (config: object) => transformerFacts(config, what) as TextFacts;

before(() => createEngine({ kind: 'cpu', threads: 1, gpus: 0 }));

for (const [name, size] of Object.entries(sizes)) {
  test(`exporting a mean-pooling ${name} classifier to the transformers format preserves the probabilities`, () => {
    const config = { model_type: name, ...size, ...classifier, max_position_embeddings: 9, vocab_size: 7 };
    const graph = textGraph(factsOf(config), { sequenceLength: 6, isPooled: false, poolsMean: true });
    const values = caseValues({ name, kinds: [], graph });
    values.input.data.set(values.input.data.map((_, i) => (i % 6 > 3 ? -1 : i % 7)));
    const tensors = new Map(originTensors(graph, values.weights, factsOf(config)));
    const exported = configWithPooling(config, values.weights.get('backbone/predictions/bias') as Tensor);

    const facts = factsOf({ ...exported, thaw_mean_pooling: undefined });
    const ordinary = textGraph(facts, { sequenceLength: 6, isPooled: true });
    const weights = new Map(transformerWeights(ordinary, { facts, tensors, what }));
    const [expected = []] = layerOutput({ name, kinds: [], graph }, values).values();
    const [found = []] = layerOutput({ name, kinds: [], graph: ordinary }, { ...values, weights }).values();
    assert.ok(
      found.length > 0 && found.every((value, i) => Math.abs(value - (expected[i] as number)) < 1e-5),
      `${found}`,
    );

    const readBack = () => transformerWeights(graph, { facts: factsOf(exported), tensors, what });
    assert.deepEqual(readBack(), values.weights);
    tensors.get(originName(facts, 'backbone/pooler/kernel') as string)?.data.set([0.3]);
    assert.throws(readBack, { code: 'ModelInvalid' });
  });
}
