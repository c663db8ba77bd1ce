import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blockSizeOf, microBatchMaxOf } from './block-size.ts';
import type { Layer } from './layers/layer.ts';

const layer = (kind: string, outputShape: readonly number[]): Layer => {
  return { path: kind, kind, config: {}, inputs: [], weights: [], outputShape };
};

test('the inference batch size is smaller for long sequences', () => {
  const sizes = [16, 32, 64, 100, 128, 197, 512].map((tokens) =>
    blockSizeOf({ layers: [layer('InputLayer', [tokens]), layer('Embedding', [tokens, 768])] }),
  );
  assert.deepEqual(sizes, [32, 32, 16, 16, 8, 16, 8]);
});

test('the inference batch size of a vision transformer for images is 32', () => {
  assert.equal(blockSizeOf({ layers: [layer('Conv2D', [16, 16, 384]), layer('Reshape', [256, 384])] }), 32);
});

test("a video transformer's inference batch size shrinks as the patch count grows, to a minimum of 2", () => {
  const sizeFor = (path: string, patches: number): number => {
    const input = { ...layer('InputLayer', [8, 112, 112, 3]), path };
    return blockSizeOf({ layers: [input, layer('Attention', [patches, 1024])] });
  };
  assert.deepEqual(
    [49, 196, 512, 1568, 8192].map((patches) => sizeFor('backbone/clip', patches)),
    [32, 8, 2, 2, 2],
  );
  assert.equal(sizeFor('backbone/picture', 196), 32, 'a network for pictures keeps its blocks where it sees clips');
});

test('the micro-batch size is capped for a video transformer, but not for a text transformer', () => {
  const clip = { ...layer('InputLayer', [8, 112, 112, 3]), path: 'backbone/clip' };
  assert.equal(microBatchMaxOf({ layers: [clip, layer('Attention', [196, 1024])] }), 8);
  assert.equal(
    microBatchMaxOf({ layers: [layer('Embedding', [512, 768]), layer('Attention', [512, 768])] }),
    undefined,
  );
});
