// What TensorFlow checks before it computes anything: the signature, and the types that each node declares.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Fields, fieldsOf, messagesOf, textsOf } from '../../../test/support/exported/protobuf-fields.ts';
import { chain } from '../../../test/support/layer-cases.ts';
import { caseValues } from '../../../test/support/layer-gradients.ts';
import { type Model, modelProgram } from '../program/model-program.ts';
import { tinyCausalLm } from '../program/testing/tiny-causal-lm.ts';
import { savedModelFile } from './write-saved-model.ts';

const [float32, int64, bool] = [1, 9, 10];
const first = (messages: Parameters<typeof messagesOf>[0]): Fields => messagesOf(messages)[0] as Fields;
const byKey = (entries: Parameters<typeof messagesOf>[0]) =>
  new Map(messagesOf(entries).map((entry) => [textsOf(entry(1))[0], first(entry(2))]));
const metaGraphOf = (model: Model): Fields =>
  first(fieldsOf(Buffer.concat(savedModelFile(modelProgram(model, 'bytes'))))(2));

test('a SavedModel has the default serving tag and signature, with -1 for dynamic dimensions', () => {
  const metaGraph = metaGraphOf(tinyCausalLm(8));
  assert.deepEqual(textsOf(first(metaGraph(1))(4)), ['serve']);
  const signature = byKey(metaGraph(5)).get('serving_default') as Fields;
  const described = (field: number) =>
    [...byKey(signature(field))].map(([key, info]) => {
      const sizes = messagesOf(first(info(3))(2)).map((size) => size(1)[0]);
      return [key, ...textsOf(info(1)), info(2)[0], sizes];
    });
  assert.deepEqual(described(1), [
    ['input_ids', 'input_ids:0', int64, [-1, -1]],
    ['attention_mask', 'attention_mask:0', int64, [-1, -1]],
  ]);
  assert.deepEqual(described(2), [['logits', 'logits:0', float32, [-1, -1, 10]]]);
  assert.deepEqual(textsOf(signature(3)), ['tensorflow/serving/predict']);
});

/** The attributes that name the types of an operation's inputs, and of its output, where these are not all `T`. */
const typed: Readonly<Record<string, readonly [inputs: string, output?: string]>> = {
  Placeholder: ['', 'dtype'],
  Const: ['', 'dtype'],
  Cast: ['SrcT', 'DstT'],
  Shape: ['T', 'out_type'],
  Reshape: ['T Tshape'],
  Transpose: ['T Tperm'],
  Slice: ['T Index Index'],
  Pad: ['T Tpaddings'],
  Mean: ['T Tidx'],
  Max: ['T Tidx'],
  GatherV2: ['Tparams Tindices Taxis', 'Tparams'],
  Fill: ['index_type T'],
  MatrixBandPart: ['T Tindex Tindex'],
};

const images = chain('x', [['ZeroPadding2D', { padding: 1 }], ['ReLU', { threshold: 1 }], ['GlobalMaxPooling2D']]);
const preprocessing = { channelOrder: 'bgr', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] };

for (const [what, model] of Object.entries<() => Model>({
  texts: () => tinyCausalLm(8),
  images: () => ({ ...images, ...caseValues(images), task: 'regression', preprocessing, temperature: 1 }),
})) {
  test(`a SavedModel that processes ${what} has valid node names and consistent dtypes`, () => {
    const types = new Map<string, unknown>();
    for (const node of messagesOf(first(metaGraphOf(model())(2))(1))) {
      const [[name = ''], [op = ''], inputs] = [textsOf(node(1)), textsOf(node(2)), textsOf(node(3))];
      const attributes = byKey(node(5));
      const declared = (key = 'T') => attributes.get(key)?.(6)[0] ?? assert.fail(`${name} (${op}) has no ${key}`);
      const joined = `${'T '.repeat(Number(attributes.get('N')?.(3)[0] ?? 0))}Tidx`;
      const [ofInputs = op === 'ConcatV2' ? joined : 'T', ofOutput] = typed[op] ?? [];
      assert.deepEqual(
        inputs.map((input) => types.get(input)),
        inputs.map((_, i) => declared(ofInputs.split(' ')[i])),
        `${name} (${op})`,
      );
      assert.ok(/^[A-Za-z0-9.][\w./>-]*$/.test(name) && !types.has(name), name);
      types.set(name, op === 'Greater' ? bool : declared(ofOutput));
    }
  });
}
