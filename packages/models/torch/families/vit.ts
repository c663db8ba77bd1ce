// ViT (Dosovitskiy et al., 2020) as in timm, and the models that share its blocks: DeiT, DeiT III, DINOv2, and the
// vision towers of CLIP and SigLIP. The transformers versions of ViT and DINOv2 are in transformers/families/.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Add } from '@thaw/graph/infer.ts';
import { z } from 'zod';
import { addBlocks, type BlockSizes, type BlockStyle } from '../../transformers/add-blocks.ts';
import { count } from '../../transformers/config-fields.ts';
import { addPatches, requirePatches } from '../../transformers/image-graph.ts';
import { negativeZeros } from '../../transformers/layouts.ts';
import { resizePositionEmbeddings, withClassToken } from '../../transformers/position-embeddings.ts';
import type { StoredWeight, TorchArchitecture, TorchFamily, TransformersClass } from '../torch-architecture.ts';
import { type ModuleSettings, type TorchBuilder, torchBuilder } from '../torch-builder.ts';
import { sameWeight } from '../torch-weights.ts';
import { type Renaming, renamed, stagesOf } from '../transformers-names.ts';

interface Design extends BlockSizes, Pick<BlockStyle, 'activation' | 'isScaled'> {
  /** Height and width of a patch, in pixels. */
  readonly patch: number;
  /** How the image embedding is pooled: class token, attention pooling, or mean of the patches. */
  readonly features: 'token' | 'attention' | 'mean';
  /** Number of register tokens. If set, neither they nor the class token have a position embedding. */
  readonly registers?: number;
  /** Set for CLIP, which normalizes before the first block and has no patch embedding bias. */
  readonly normsFirst?: true;
}

/** timm's modules by the last part of a layer's name within a block. */
const modules: Readonly<Record<string, string>> = {
  norm1: 'norm1', output: 'attn.proj', norm2: 'norm2', mlp1: 'mlp.fc1', mlp2: 'mlp.fc2',
}; // biome-ignore format: a table

function vitOf(design: Design): TorchArchitecture {
  const { patch, width, epsilon, features, normsFirst } = design;
  const tokens = features === 'token' ? 1 + (design.registers ?? 0) : 0;
  return (options) => {
    const net = torchBuilder(options);
    const grid = requirePatches(patch, options);
    const embeddingModules: Readonly<Record<string, ModuleSettings>> = {
      patches: { module: 'patch_embed.proj', ...(normsFirst && { use_bias: false }) },
      places: { stored: { embeddings: positionEmbeddings(design, grid) } },
    };
    const add: Add = (name, kind, inputs, config) =>
      net.add(kind, inputs, { ...config, name, ...(embeddingModules[name] ?? inBlock(name)) });
    let x = addPatches(add, net.input, { patch, width, tokens, grid });
    if (normsFirst) x = net.add('LayerNormalization', x, { epsilon, name: 'places_norm', module: 'norm_pre' });
    x = addBlocks(add, x, design, { ...design, norms: 'before' });
    x = net.add('LayerNormalization', x, { epsilon, name: 'norm', module: 'norm' });
    return { ...net.end(featuresOf(net, x, design), 'head'), isOfOneSize: true };
  };
}

/** Maps a layer of addBlocks() to its timm weights. */
function inBlock(layer: string): ModuleSettings {
  const [, index, part = ''] = /^block_(\d+)_(\w+)$/.exec(layer) ?? [];
  const within = `blocks.${index}`;
  const qkvIndex = ['query', 'key', 'value'].indexOf(part);
  if (qkvIndex >= 0) return { module: { name: `${within}.attn.qkv`, part: { index: qkvIndex, count: 3 } } };
  if (part.startsWith('scale')) return { stored: { gamma: sameWeight({ name: `${within}.ls${part.at(-1)}.gamma` }) } };
  return part in modules ? { module: `${within}.${modules[part]}` } : {};
}

const positions = { name: 'pos_embed', rank: 3 };
const classToken = { name: 'cls_token', rank: 3 };
const registerTokens = { name: 'reg_token', rank: 3 };

/** Position embeddings, resized to the patch grid. Class and register tokens are folded into the first rows. */
function positionEmbeddings({ features, registers, width }: Design, grid: readonly [number, number]): StoredWeight {
  // timm antialiases when it downsamples the embeddings. transformers, the only user of mean pooling, does not.
  const fitted = (table: Tensor, tokens: number): Tensor =>
    resizePositionEmbeddings(table, grid, { tokens, antialias: features !== 'mean' });
  const rows = (data: Float32Array): Tensor => ({ shape: [data.length / width, width], data });
  if (features !== 'token') return { ...sameWeight(positions), read: (table) => fitted(table, 0) };
  if (registers === undefined) {
    return {
      tensors: [positions, classToken],
      read: (table, first) => withClassToken(fitted(table, 1), first),
      write: (table) => [table, negativeZeros([width])],
    };
  }
  const ends = registers === 0 ? [width] : [width, (1 + registers) * width];
  return {
    tensors: [positions, classToken, registerTokens].slice(0, 1 + ends.length),
    read: (table, ...before) => rows(Float32Array.from([...before, fitted(table, 0)].flatMap(({ data }) => [...data]))),
    write: ({ data }) =>
      [data.slice(ends.at(-1)), ...ends.map((end, i) => data.slice(ends[i - 1] ?? 0, end))].map(rows),
  };
}

function featuresOf(net: TorchBuilder, normed: string, design: Design): string {
  if (design.features === 'token') return net.add('TakeToken', normed, { name: 'class_token' });
  if (design.features === 'attention')
    return net.add('TakeToken', pooledByAttention(net, normed, design), { name: 'features' });
  const [patches, width] = net.shapeOf(normed);
  const column = net.add('Reshape', normed, { target_shape: [patches, 1, width], name: 'features_column' });
  return net.add('GlobalAveragePooling2D', column, { name: 'features' });
}

/** SigLIP's pooling (Zhai et al., 2023): a block in which one learned query attends to all patches. */
function pooledByAttention(
  net: TorchBuilder,
  patches: string,
  { width, inner, heads, epsilon, activation }: Design,
): string {
  const add = (kind: string, inputs: string | string[], part: string, settings: ModuleSettings = {}): string =>
    net.add(kind, inputs, { ...settings, name: `pool_block1_${part}` });
  const dense = (x: string, part: string, module: string, settings: object = {}): string =>
    add('Dense', x, part, { units: width, alike: true, ...settings, module: `attn_pool.${module}` });
  const stored = {
    ...sameWeight({ name: 'attn_pool.latent', rank: 3 }),
    read: ({ data }: Tensor) => ({ shape: [1, data.length], data }),
  };
  const query = dense(
    add('Table', patches, 'latent', { table: [1, width], learns: true, stored: { table: stored } }),
    'query',
    'q',
  );
  const keyAndValue = ['key', 'value'].map((part, index) =>
    add('Dense', patches, part, { units: width, module: { name: 'attn_pool.kv', part: { index, count: 2 } } }),
  );
  const attended = dense(add('Attention', [query, ...keyAndValue], 'attention', { heads }), 'output', 'proj');
  const normed = add('LayerNormalization', attended, 'norm', { epsilon, module: 'attn_pool.norm' });
  const wide = dense(normed, 'mlp1', 'mlp.fc1', { units: inner, activation });
  return add('Add', [attended, dense(wide, 'mlp2', 'mlp.fc2')], 'add');
}

const sizes = {
  tiny: { width: 192, blocks: 12, heads: 3, inner: 768 },
  small: { width: 384, blocks: 12, heads: 6, inner: 1536 },
  medium: { width: 512, blocks: 12, heads: 8, inner: 2048 },
  base: { width: 768, blocks: 12, heads: 12, inner: 3072 },
  large: { width: 1024, blocks: 24, heads: 16, inner: 4096 },
  so400m: { width: 1152, blocks: 27, heads: 16, inner: 4304 },
} as const;

/** Builds architectures from names that encode model size and patch size, such as `vit_base_patch16_224`. */
function named(changes: Partial<Design>, ...names: readonly string[]): Record<string, TorchArchitecture> {
  const architectures = names.map((name) => {
    const [, size, patch] = /_([a-z\d]+)_patch(\d+)/.exec(name) ?? [];
    const defaults = { patch: Number(patch), epsilon: 1e-6, activation: 'gelu', features: 'token' } as const;
    return [name, vitOf({ ...sizes[size as keyof typeof sizes], ...defaults, ...changes })];
  });
  return Object.fromEntries(architectures);
}

const clip = { normsFirst: true, epsilon: 1e-5 } as const;

export const vit: TorchFamily = {
  title: 'ViT',
  // biome-ignore format: tables
  timm: {
    ...named({},
      'vit_tiny_patch16_224', 'vit_tiny_patch16_384', 'vit_small_patch16_224', 'vit_small_patch16_384',
      'vit_small_patch32_224', 'vit_base_patch8_224', 'vit_base_patch16_224', 'vit_base_patch16_384',
      'vit_base_patch32_224', 'vit_base_patch32_384', 'vit_large_patch16_224', 'vit_large_patch16_384',
      'deit_tiny_patch16_224', 'deit_small_patch16_224', 'deit_base_patch16_224', 'deit_base_patch16_384'),
    ...named({ isScaled: true, registers: 0 },
      'deit3_small_patch16_224', 'deit3_medium_patch16_224', 'deit3_base_patch16_224', 'deit3_base_patch16_384',
      'deit3_large_patch16_224'),
    ...named({ isScaled: true }, 'vit_small_patch14_dinov2', 'vit_base_patch14_dinov2', 'vit_large_patch14_dinov2'),
    ...named({ isScaled: true, registers: 4 },
      'vit_small_patch14_reg4_dinov2', 'vit_base_patch14_reg4_dinov2', 'vit_large_patch14_reg4_dinov2'),
    ...named(clip,
      'vit_base_patch16_clip_224', 'vit_base_patch16_clip_384', 'vit_base_patch32_clip_224', 'vit_large_patch14_clip_224',
      'vit_large_patch14_clip_336'),
    ...named({ ...clip, activation: 'quick_gelu' },
      'vit_base_patch16_clip_quickgelu_224', 'vit_base_patch32_clip_quickgelu_224', 'vit_large_patch14_clip_quickgelu_224'),
  },
};

const siglipRenamings: readonly Renaming[] = [
  [/^patch_embed\.proj/, 'embeddings.patch_embedding'],
  [/^pos_embed$/, 'embeddings.position_embedding.weight', 2],
  [/^blocks/, 'encoder.layers'],
  [/\.norm(\d)\./, '.layer_norm$1.'],
  [/\.attn\.qkv\./, ['.self_attn.q_proj.', '.self_attn.k_proj.', '.self_attn.v_proj.']],
  [/\.attn\.proj\./, '.self_attn.out_proj.'],
  [/^norm\./, 'post_layernorm.'],
  [/^(?!head\.)/, 'vision_model.'],
  [/^head\./, 'classifier.'],
];

const siglipConfig = z
  .object({
    num_channels: z.literal(3).default(3),
    hidden_size: count.default(768),
    intermediate_size: count.default(3072),
    num_hidden_layers: count.default(12),
    num_attention_heads: count.default(12),
    patch_size: count.default(16),
    hidden_act: z.literal('gelu_pytorch_tanh').default('gelu_pytorch_tanh'),
    layer_norm_eps: z.number().positive().default(1e-6),
  })
  .transform((config): TorchArchitecture => {
    const { hidden_size: width, intermediate_size: inner, num_hidden_layers: blocks, patch_size: patch } = config;
    const { num_attention_heads: heads, layer_norm_eps: epsilon } = config;
    const build = vitOf({ width, inner, blocks, heads, patch, epsilon, activation: 'gelu_tanh', features: 'mean' });
    // The transformers classifier averages the patches, so the pooling head and the text tower are unused.
    const unused = /^(text_model\.|logit_|vision_model\.head\.)/;
    return (options) => ({ ...renamed(build(options), siglipRenamings), unused });
  });

const siglipClass: TransformersClass = {
  type: 'siglip',
  className: 'Siglip',
  prefix: 'vision_model.',
  config: z.object({ vision_config: siglipConfig.prefault({}) }).transform((config) => config.vision_config),
  configsOf(graph) {
    const [{ channels, layers = [] } = {}] = stagesOf(graph, 'Attention');
    const configOf = (kind: string) => graph.layers.find((layer) => layer.kind === kind)?.config ?? {};
    const vision = {
      hidden_size: channels,
      intermediate_size: graph.layers.find(({ config }) => config.activation === 'gelu_tanh')?.config.units,
      num_hidden_layers: layers.length,
      num_attention_heads: configOf('Attention').heads,
      image_size: graph.layers[0]?.outputShape[0],
      patch_size: [configOf('Conv2D').strides].flat()[0],
      layer_norm_eps: configOf('LayerNormalization').epsilon,
      vision_use_head: false,
    };
    return [{ vision_config: vision }];
  },
};

export const siglip: TorchFamily = {
  title: 'SigLIP',
  // biome-ignore format: tables
  timm: {
    ...named({ features: 'attention' },
      'vit_base_patch16_siglip_224', 'vit_base_patch16_siglip_256', 'vit_base_patch16_siglip_384',
      'vit_base_patch16_siglip_512', 'vit_large_patch16_siglip_256', 'vit_large_patch16_siglip_384',
      'vit_so400m_patch14_siglip_224', 'vit_so400m_patch14_siglip_384'),
    ...named({ features: 'attention', activation: 'gelu_tanh' },
      'vit_so400m_patch16_siglip_256', 'vit_so400m_patch16_siglip_384', 'vit_so400m_patch16_siglip_512'),
  },
  transformers: [
    siglipClass,
    { ...siglipClass, type: 'siglip_vision_model', config: siglipConfig, configsOf: () => [] },
  ],
};
