import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timmGraph, timmModel } from '../../../../test/support/synthetic-timm.ts';
import { forwardMacs } from '../../mac-count.ts';
import { readTorchConfig } from '../read-config.ts';
import type { StoredWeight } from '../torch-architecture.ts';
import { torchModules } from '../torch-weights.ts';

const tiny = 'swin_tiny_patch4_window7_224';
const config = { model_type: 'swin', embed_dim: 4, depths: [1], num_heads: [1], window_size: 3 };
const ofTransformers = readTorchConfig(config, 'it').build({ height: 24, width: 24 });

test("Swin does not shift attention windows vertically if one window covers the feature map's height", () => {
  const { layers } = timmGraph(tiny)({ height: 4 * 7, width: 4 * 8 });
  const configOf = (name: string) => layers.find(({ path }) => path === `backbone/block_1_${name}`)?.config;
  assert.deepEqual(configOf('roll')?.shift, [0, -3]);
  assert.deepEqual(configOf('unroll')?.shift, [0, 3]);
  assert.deepEqual(configOf('pad')?.padding, [[0, 0], [0, 6]]); // biome-ignore format: two pairs
});

test("Swin's pretrained relative position bias is cropped to fit a smaller attention window", () => {
  const { read } = timmModel(tiny)({ height: 8, width: 12 }).stored.get(
    'backbone/block_0_attention/distances',
  ) as StoredWeight;
  const within = (reach: number): number[] => Array.from({ length: 2 * reach + 1 }, (_, i) => i - reach);
  /** A table whose values encode their relative position and head. */
  const table = (down: number, across: number) => {
    const rows = within(down).flatMap((y) =>
      within(across).map((x) => [1, 2, 3].map((head) => 1000 * y + 10 * x + head)),
    );
    return { shape: [rows.length, 3], data: Float32Array.from(rows.flat()) };
  };
  for (const whole of [table(6, 6), table(2, 2), table(1, 2)]) assert.deepEqual(read(whole), table(1, 2));
  for (const unfit of [table(1, 1), table(2, 3)]) assert.equal(read(unfit), unfit);
});

test('LoRA adapters for Swin are named after the modules in transformers v5', () => {
  const modules = torchModules(ofTransformers);
  assert.deepEqual(
    ['query', 'key', 'value', 'output', 'mlp1', 'mlp2'].map((layer) => modules.get(`block_0_${layer}`)?.name),
    ['attention.q_proj', 'attention.k_proj', 'attention.v_proj', 'attention.o_proj', 'mlp.fc1', 'mlp.fc2'].map(
      (name) => `swin.encoder.layers.0.blocks.0.${name}`,
    ),
  );
});

test("the multiply-accumulate count of Swin's window attention is correct", () => {
  const { graph } = ofTransformers;
  const products = graph.layers.flatMap((layer) => (layer.kind === 'WindowAttention' ? forwardMacs(graph, layer) : []));
  const [windows, places, width] = [4, 9, 4];
  assert.deepEqual(products, [2 * windows * places * places * width]);
});

test('a Swin model from transformers shrinks its attention window to fit a small feature map', () => {
  const { build } = readTorchConfig({ ...config, depths: [2] }, 'it');
  for (const [rows, columns, side] of [
    [2, 6, 2],
    [6, 3, 3],
  ] as const) {
    const last = build({ height: 4 * rows, width: 4 * columns }).graph.layers.findLast(
      ({ kind }) => kind === 'WindowAttention',
    );
    assert.deepEqual(
      [last?.config.window, last?.config.wrapped],
      [
        [side, side],
        [0, 0],
      ],
    );
  }
});
