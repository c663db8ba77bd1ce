import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseHubName, sourceOfPage } from './hub-name.ts';

const model = 'https://huggingface.co/timm/resnet18.a1_in1k';

for (const [address, source] of [
  [model, 'hf:timm/resnet18.a1_in1k'],
  [`${model}/`, 'hf:timm/resnet18.a1_in1k'],
  [`${model}?library=timm#usage`, 'hf:timm/resnet18.a1_in1k'],
  [`${model}/tree/main`, 'hf:timm/resnet18.a1_in1k'],
  [`${model}/tree/v1.0`, 'hf:timm/resnet18.a1_in1k@v1.0'],
  [`${model}/tree/refs%2Fpr%2F1/onnx`, 'hf:timm/resnet18.a1_in1k@refs/pr/1'],
  [`${model}/blob/main/model.safetensors`, 'hf:timm/resnet18.a1_in1k'],
  ['https://hf.co/owner/net', 'hf:owner/net'],
  ['http://www.huggingface.co/owner/net/commit/abc', 'hf:owner/net@abc'],
  [`${model}/blob/v1/onnx/model.onnx`, 'hf:timm/resnet18.a1_in1k/onnx/model.onnx@v1'],
  [`${model}/blob/main/model.onnx_data`, 'hf:timm/resnet18.a1_in1k'],
  [`${model}/tree/main/folder.onnx`, 'hf:timm/resnet18.a1_in1k'],
  [`${model}/tree/main/folder.keras`, 'hf:timm/resnet18.a1_in1k'],
  [`${model}/blob/main/model.h5`, `${model}/resolve/main/model.h5`],
  [`${model}/blob/main/model.HDF5`, `${model}/resolve/main/model.HDF5`],
  [
    'https://huggingface.co/owner/net/blob/main/a/model.keras',
    'https://huggingface.co/owner/net/resolve/main/a/model.keras',
  ],
] as const) {
  test(`the Hub page ${address} resolves to ${source}`, () => assert.equal(sourceOfPage(address), source));
}

test('a URL that is not a Hugging Face model page is not rewritten to an hf: source', () => {
  for (const source of [
    `${model}/resolve/main/model.h5`,
    'https://huggingface.co/datasets/mnist',
    'https://huggingface.co/spaces/owner/net',
    ...['spaces', 'docs', 'models', 'blog', 'papers', 'collections', 'organizations', 'api'].map(
      (part) => `https://huggingface.co/${part}/net`,
    ),
    'https://example.com/owner/net',
    'hf:owner/net@v1',
    'file:huggingface.co/owner/net',
  ]) {
    assert.equal(sourceOfPage(source), source);
  }
});

test('an hf: source is parsed into repository, revision and optional file, and may not contain ..', () => {
  assert.deepEqual(parseHubName('hf:owner/net'), { repository: 'owner/net', revision: 'main' });
  assert.deepEqual(parseHubName('hf:owner/net/onnx/a.onnx@refs/pr/1'), {
    repository: 'owner/net',
    revision: 'refs/pr/1',
    file: 'onnx/a.onnx',
  });
  for (const source of ['hf:owner/net/a/../b.onnx', 'hf:owner/net@a/../b', 'hf:owner/net/a.bin']) {
    assert.throws(() => parseHubName(source), { code: 'JobInvalid' }, source);
  }
});
