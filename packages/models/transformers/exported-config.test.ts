import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type HeadOptions, replaceHead } from '@thaw/graph/head.ts';
import { exportedConfig } from './exported-config.ts';
import type { ImageFacts, TextFacts } from './family.ts';
import { imageGraph } from './image-graph.ts';
import { transformerFacts } from './read-config.ts';
import { textGraph } from './text-graph.ts';

const sizes = { hidden_size: 8, intermediate_size: 12, num_hidden_layers: 1, num_attention_heads: 2 };
const bert = { model_type: 'bert', vocab_size: 10, ...sizes };
const vit = { model_type: 'vit', patch_size: 4, image_size: 8, ...sizes };
const labels = ['no', 'yes'];
const named = { id2label: { 0: 'no', 1: 'yes' }, label2id: { no: 0, yes: 1 } };
const inFloats = { dtype: 'float32', torch_dtype: 'float32' };
const dense = (activation: 'softmax' | 'linear' | 'sigmoid') =>
  ({ kind: 'dense', units: 2, activation, useBias: true }) as const;

const texts = textGraph(transformerFacts(bert, 'a test') as TextFacts, { sequenceLength: 6, isPooled: true });
const ofTexts = (cut: string, head: HeadOptions['head'], classes: readonly string[]) =>
  exportedConfig(replaceHead(texts, { cut, head, inputShape: [6] }), bert, classes)?.config;

test('the exported config of a text model names the transformers class that matches its head', () => {
  assert.deepEqual(ofTexts('pooler', [dense('softmax')], labels), {
    ...bert,
    ...inFloats,
    ...named,
    architectures: ['BertForSequenceClassification'],
    problem_type: 'single_label_classification',
  });
  assert.deepEqual(ofTexts('block_0_norm2', [dense('softmax')], labels), {
    ...bert,
    ...inFloats,
    ...named,
    architectures: ['BertForTokenClassification'],
  });
  const { architectures, id2label } = ofTexts('block_0_norm2', [dense('linear')], []) ?? {};
  assert.deepEqual([architectures, id2label], [['BertForQuestionAnswering'], { 0: 'LABEL_0', 1: 'LABEL_1' }]);
  assert.deepEqual(exportedConfig(texts, bert, [])?.config, { ...bert, ...inFloats, architectures: ['BertModel'] });
});

test('a text model gets no transformers config if its head is nonstandard, such as two Dense layers', () => {
  assert.ok(ofTexts('pooler', [{ kind: 'dropout', rate: 0.1 }, dense('softmax')], labels));
  assert.equal(ofTexts('pooler', [dense('linear'), dense('softmax')], labels), undefined);
  assert.equal(ofTexts('pooler', [dense('sigmoid')], labels), undefined);
  assert.equal(exportedConfig(texts, { model_type: 'unknown' }, []), null);
});

test('an exported ViT config sets image_size to the size of the training images', () => {
  const facts = { ...(transformerFacts(vit, 'a test') as ImageFacts), labels };
  const configAt = (height: number, width: number) =>
    exportedConfig(imageGraph(facts, { height, width }), vit, labels)?.config;
  assert.deepEqual(configAt(4, 4), {
    ...vit,
    ...inFloats,
    ...named,
    architectures: ['ViTForImageClassification'],
    image_size: 4,
    problem_type: 'single_label_classification',
  });
  assert.equal(configAt(8, 12), undefined);
  assert.throws(() => configAt(8, 3), { code: 'JobInvalid', message: /expected 4 pixels or more$/ });
});
