import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { pairTokenizer, writeModel } from '../../../test/support/fixtures/tiny-texts.ts';
import { caseValues } from '../../../test/support/layer-gradients.ts';
import { digestOfModel } from '../sources/model-digest.ts';
import type { OpenOptions } from '../sources/model-source.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import type { TextFacts } from './family.ts';
import { transformerFacts } from './read-config.ts';
import { textGraph } from './text-graph.ts';
import { originTensors } from './write-weights.ts';

const bert = {
  model_type: 'bert',
  hidden_size: 2,
  intermediate_size: 4,
  num_hidden_layers: 1,
  num_attention_heads: 1,
  max_position_embeddings: 200,
  vocab_size: 257,
};
const tensor = (shape: number[], ...values: number[]): Tensor => ({ shape, data: Float32Array.from(values) });

interface Changes extends Partial<OpenOptions> {
  readonly config?: object;
  readonly tensors?: Readonly<Record<string, Tensor>>;
}

/** Opens a BERT without a pooler. */
async function opened(context: TestContext, { config, tensors = {}, ...options }: Changes) {
  const folder = await temporaryFolder(context);
  const facts = transformerFacts(bert, 'a test') as TextFacts;
  const graph = textGraph(facts, { sequenceLength: 8, isPooled: false });
  const drawn = originTensors(graph, caseValues({ name: 'BERT', kinds: [], graph }).weights, facts);
  await writeModel(folder, { ...bert, ...config }, new Map([...drawn, ...Object.entries(tensors)]), pairTokenizer());
  return openModelSource('file:.', { baseDirectory: folder, ...options });
}

test('a BERT checkpoint without a pooler gets a newly initialized one for fine-tuning', async (context) => {
  const { graph, preprocessing, usualHead, ownHead } = await opened(context, {});
  assert.deepEqual([inputShapeOf(graph), preprocessing, ownHead], [[128], { tokens: 128 }, undefined]);
  assert.deepEqual(usualHead, [{ dense: { units: 2, activation: 'tanh', useBias: true } }]);
  const tensors = {
    'bert.pooler.dense.weight': tensor([2, 2], 1, 2, 3, 4),
    'bert.pooler.dense.bias': tensor([2], 0, 0),
  };
  const pooled = await opened(context, { tensors, inputShape: [12] });
  assert.deepEqual([pooled.preprocessing, pooled.usualHead, pooled.defaultCut], [{ tokens: 12 }, undefined, 'pooler']);
});

test('the pretrained head of a token classification model is loaded with its labels', async (context) => {
  const id2label = { 0: 'O', 1: 'B-PER', 2: 'I-PER' };
  const config = { architectures: ['BertForTokenClassification'], id2label };
  const bias = tensor([3], 7, 8, 9);
  const tensors = { 'classifier.weight': tensor([3, 2], 1, 2, 3, 4, 5, 6), 'classifier.bias': bias };
  const { ownHead } = await opened(context, { config, tensors });
  const kernel = tensor([2, 3], 1, 3, 5, 2, 4, 6);
  assert.deepEqual(ownHead, { kind: 'entities', labels: Object.values(id2label), kernel, bias });
  assert.equal((await opened(context, { config })).ownHead, undefined);
  const withoutBias = { 'classifier.weight': tensors['classifier.weight'] };
  assert.equal((await opened(context, { config, tensors: withoutBias })).ownHead, undefined);
});

test('BERT has a separate token type layer only if the inputs are text pairs', async (context) => {
  const tensors = {
    'bert.embeddings.token_type_embeddings.weight': tensor([2, 2], 1, 2, 3, 4),
    'bert.embeddings.position_embeddings.weight': { shape: [200, 2], data: new Float32Array(400).fill(10) },
  };
  const read = async (arePairs: boolean) => {
    const { graph, weights } = await opened(context, { tensors, arePairs });
    const positions = weights.get('backbone/places/embeddings')?.data.subarray(0, 4) ?? [];
    return [graph.layers.find(({ kind }) => kind === 'TokenTypes')?.config.separator, [...positions]];
  };
  assert.deepEqual(await read(true), [256, [10, 10, 10, 10]]);
  assert.deepEqual(await read(false), [undefined, [11, 12, 11, 12]]);
});

test('a missing or misshapen tensor is reported by its name in the file', async (context) => {
  await assert.rejects(opened(context, { config: { num_hidden_layers: 2 } }), {
    code: 'ModelInvalid',
    message: /: bert\.encoder\.layer\.1\.[\w.]+: found nothing; expected \[/,
  });
  await assert.rejects(opened(context, { tensors: { 'bert.embeddings.LayerNorm.bias': tensor([1], 0) } }), {
    message: /: bert\.embeddings\.LayerNorm\.bias: found the shape \[1\]; expected \[2\]$/,
  });
});

test('a loaded text model reports its weight digest, dropout rate and EOS token', async (context) => {
  const config = { eos_token_id: 7, hidden_dropout_prob: 0.25 };
  const { graph, weights, digest, dropout, tokenizer } = await opened(context, { config });
  assert.deepEqual([digest, dropout?.mixed, tokenizer?.endId], [digestOfModel(graph, weights), 0.25, 7]);
});

test('BERT export fills in zeros for token type embeddings that the trained model does not have', () => {
  const facts = transformerFacts(bert, 'a test') as TextFacts;
  const written = (separator?: number) => {
    const graph = textGraph(facts, { sequenceLength: 8, isPooled: false, separator });
    const { weights } = caseValues({ name: 'BERT', kinds: [], graph });
    const types = originTensors(graph, weights, facts).get('bert.embeddings.token_type_embeddings.weight');
    return { types, learned: weights.get('backbone/types/embeddings') };
  };
  assert.deepEqual(written().types, tensor([2, 2], -0, -0, -0, -0));
  const { types, learned } = written(256);
  assert.deepEqual(types, learned);
});
