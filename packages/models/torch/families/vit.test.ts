import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { timmModel } from '../../../../test/support/synthetic-timm.ts';
import { resizePositionEmbeddings } from '../../transformers/position-embeddings.ts';
import { readTorchConfig } from '../read-config.ts';
import type { StoredWeight } from '../torch-architecture.ts';

const width = 384;
/** A table with constant rows. */
const rows = (...values: readonly number[]): Tensor => ({
  shape: [values.length, width],
  data: Float32Array.from({ length: values.length * width }, (_, i) => values[Math.floor(i / width)] as number),
});

// Each model has a single patch here.
for (const [name, file, expected] of [
  ['vit_small_patch16_224', { pos_embed: rows(1, 2), cls_token: rows(10) }, rows(11, 2)],
  ['deit3_small_patch16_224', { pos_embed: rows(1), cls_token: rows(10) }, rows(10, 1)],
  [
    'vit_small_patch14_reg4_dinov2',
    { pos_embed: rows(1), cls_token: rows(10), reg_token: rows(20, 30, 40, 50) },
    rows(10, 20, 30, 40, 50, 1),
  ],
] as const) {
  test(`the class token, any register tokens and position embeddings of ${name} can be loaded and saved`, () => {
    const { stored } = timmModel(name)({ height: 16, width: 16 });
    const { tensors, read, write } = stored.get('backbone/places/embeddings') as StoredWeight;
    assert.deepEqual(
      tensors.map((tensor) => tensor.name),
      Object.keys(file),
    );
    assert.deepEqual(read(...Object.values(file)), expected);
    assert.deepEqual(read(...write(expected)), expected);
    const lengthOf = ({ data }: Tensor): number => data.length;
    assert.deepEqual(write(expected).map(lengthOf), Object.values(file).map(lengthOf));
  });
}

test("a ViT's position embeddings are resized as in its source library, timm or transformers", () => {
  const table = { shape: [16, 1], data: Float32Array.from({ length: 16 }, (_, i) => i * i) };
  for (const [build, smooths] of [
    [timmModel('vit_base_patch16_siglip_224'), true],
    [readTorchConfig({ model_type: 'siglip' }, 'it').build, false],
  ] as const) {
    const { read } = build({ height: 32, width: 48 }).stored.get('backbone/places/embeddings') as StoredWeight;
    assert.deepEqual(read(table), resizePositionEmbeddings(table, [2, 3], { tokens: 0, antialias: smooths }));
  }
});
