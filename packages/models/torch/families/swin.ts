// Swin Transformer (Liu et al., 2021): attention within windows of a feature map. Every second block shifts the map
// cyclically by half a window, and each stage after the first starts with 2x2 patch merging.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { z } from 'zod';
import { count } from '../../transformers/config-fields.ts';
import type { StoredWeight, TorchArchitecture, TorchFamily, TransformersClass } from '../torch-architecture.ts';
import { type TorchBuilder, torchBuilder } from '../torch-builder.ts';
import { sameWeight } from '../torch-weights.ts';
import { type Renaming, renamed, stagesOf } from '../transformers-names.ts';

interface Design {
  /** How many channels the first stage has. */
  readonly width: number;
  /** How many blocks and heads each stage has. */
  readonly depths: readonly number[];
  readonly heads: readonly number[];
  /** Window height and width, in patches. */
  readonly window: number;
  /** Set if the map is padded to whole windows before the cyclic shift, as in transformers. timm shifts first. */
  readonly padsFirst?: true;
}

type Pair = readonly [number, number];
const epsilon = 1e-5;

function swinOf(design: Design): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    const patches = { filters: design.width, kernel_size: [4, 4], strides: [4, 4] };
    const paddedMap = design.padsFirst ? padToMultiple(net, net.input, [4, 4], 'stem_pad') : net.input;
    let x = net.add('Conv2D', paddedMap, { ...patches, name: 'stem_conv', module: 'patch_embed.proj' });
    x = net.add('LayerNormalization', x, { epsilon, name: 'stem_norm', module: 'patch_embed.norm' });
    let blocks = 0;
    for (const [stage, depth] of design.depths.entries()) {
      if (stage > 0) x = patchMerging(net, x, stage);
      for (let index = 0; index < depth; index++) {
        const names = { name: `block_${blocks++}`, within: `layers.${stage}.blocks.${index}` };
        x = addBlock(net, x, { ...names, design, heads: design.heads[stage] as number, isRolled: index % 2 === 1 });
      }
    }
    const normed = net.add('LayerNormalization', x, { epsilon, name: 'norm', module: 'norm' });
    return { ...net.end(normed, 'head.fc'), isOfOneSize: true };
  };
}

/** Zero-pads a feature map at the bottom and right to a multiple of `side`. */
function padToMultiple(net: TorchBuilder, x: string, side: Pair, name: string): string {
  const missing = side.map((length, axis) => (length - ((net.shapeOf(x)[axis] as number) % length)) % length);
  return Math.max(...missing) === 0 ? x : net.add('ZeroPadding2D', x, { padding: missing.map((n) => [0, n]), name });
}

/** Reshapes to `from`, permutes by `dims`, and reshapes to `to`. */
function rearranged(
  net: TorchBuilder,
  x: string,
  name: string,
  how: Record<'from' | 'dims' | 'to', readonly number[]>,
): string {
  const split = net.add('Reshape', x, { target_shape: how.from, name: `${name}_apart` });
  const permuted = net.add('Permute', split, { dims: how.dims, name: `${name}_turned` });
  return net.add('Reshape', permuted, { target_shape: how.to, name });
}

/** Patch merging: halves the resolution by concatenating each 2x2 group of patches in column-major order. */
function patchMerging(net: TorchBuilder, input: string, stage: number): string {
  const [name, within] = [`merge${stage}`, `layers.${stage}.downsample`];
  const even = padToMultiple(net, input, [2, 2], `${name}_pad`);
  const [height = 0, width = 0, channels = 0] = net.shapeOf(even);
  const [rows, columns] = [height / 2, width / 2];
  const how = { from: [rows, 2, 2 * columns, channels], dims: [1, 3, 2, 4], to: [rows, columns, 4 * channels] };
  const merged = rearranged(net, even, `${name}_places`, how);
  const normed = net.add('LayerNormalization', merged, { epsilon, name: `${name}_norm`, module: `${within}.norm` });
  const settings = { units: 2 * channels, use_bias: false };
  return net.add('Dense', normed, { ...settings, name: `${name}_reduction`, module: `${within}.reduction` });
}

interface Block {
  readonly design: Design;
  readonly name: string;
  /** The block's timm module path, such as `layers.0.blocks.1`. */
  readonly within: string;
  readonly heads: number;
  /** Whether the block uses shifted windows (SW-MSA). */
  readonly isRolled: boolean;
}

function addBlock(net: TorchBuilder, input: string, block: Block): string {
  const { name, within } = block;
  const width = net.channelsOf(input);
  const add = (kind: string, x: string, [part, module]: readonly [string, string], settings: object): string =>
    net.add(kind, x, { ...settings, name: `${name}_${part}`, module: `${within}.${module}` });
  const attended = shiftedWindowAttention(
    net,
    add('LayerNormalization', input, ['norm1', 'norm1'], { epsilon }),
    block,
  );
  const sum = net.add('Add', [input, attended], { name: `${name}_add1` });
  let x = add('LayerNormalization', sum, ['norm2', 'norm2'], { epsilon });
  x = add('Dense', x, ['mlp1', 'mlp.fc1'], { units: 4 * width, activation: 'gelu' });
  return net.add('Add', [sum, add('Dense', x, ['mlp2', 'mlp.fc2'], { units: width })], { name: `${name}_add2` });
}

/** Shifted-window attention. An axis that fits in one window is not shifted. */
function shiftedWindowAttention(net: TorchBuilder, input: string, block: Block): string {
  const { design, name, isRolled } = block;
  const [height = 0, width = 0] = net.shapeOf(input);
  const sides =
    design.padsFirst && Math.min(height, width) <= design.window ? [Math.min(height, width)] : [height, width];
  const [rows = 0, columns = rows] = sides;
  const window = [Math.min(rows, design.window), Math.min(columns, design.window)] as const;
  const shiftAlong = (size: number): number => (isRolled && size > design.window ? Math.floor(design.window / 2) : 0);
  const shift = [shiftAlong(rows), shiftAlong(columns)] as const;
  const rolled = (x: string, sign: number, part: string): string =>
    Math.max(...shift) === 0
      ? x
      : net.add('Roll', x, { shift: shift.map((n) => sign * n || 0), name: `${name}_${part}` });
  const padded = (x: string): string => padToMultiple(net, x, window, `${name}_pad`);
  const cropped = (x: string): string => {
    const cropping = [height, width].map((size, axis) => [0, (net.shapeOf(x)[axis] as number) - size]);
    return cropping.flat().some((n) => n > 0) ? net.add('Cropping2D', x, { cropping, name: `${name}_crop` }) : x;
  };
  const paddedMap = design.padsFirst ? rolled(padded(input), -1, 'roll') : padded(rolled(input, -1, 'roll'));
  const attended = windowAttention(net, paddedMap, { ...block, window, shift });
  return design.padsFirst ? cropped(rolled(attended, 1, 'unroll')) : rolled(cropped(attended), 1, 'unroll');
}

/** Partitions a padded feature map into windows, applies attention within each, and reassembles the map. */
function windowAttention(net: TorchBuilder, map: string, block: Block & Record<'window' | 'shift', Pair>): string {
  const { name, within, heads, window, shift } = block;
  const [height = 0, width = 0, units = 0] = net.shapeOf(map);
  const [windowRows, windowColumns] = [height / window[0], width / window[1]];
  const [dims, row] = [[1, 3, 2, 4], window[1] * units];
  const to = [windowRows * windowColumns, window[0] * window[1], units];
  const windows = rearranged(net, map, `${name}_windows`, {
    from: [windowRows, window[0], windowColumns, row],
    dims,
    to,
  });
  const parts = ['query', 'key', 'value'].map((part, index) => {
    const module = { name: `${within}.attn.qkv`, part: { index, count: 3 } };
    return net.add('Dense', windows, { units, name: `${name}_${part}`, module });
  });
  const stored = { distances: relativePositionBias(window, `${within}.attn.relative_position_bias_table`) };
  const layout = { window, windows: [windowRows, windowColumns], wrapped: shift };
  const mixed = net.add('WindowAttention', parts, { heads, ...layout, name: `${name}_attention`, stored });
  const output = net.add('Dense', mixed, { units, name: `${name}_output`, module: `${within}.attn.proj` });
  return rearranged(net, output, `${name}_map`, {
    from: [windowRows, windowColumns, window[0], row],
    dims,
    to: [height, width, units],
  });
}

/** The relative position bias table. If a small feature map shrinks the window, the table is center-cropped. */
function relativePositionBias(window: Pair, name: string): StoredWeight {
  const [rows, columns] = [2 * window[0] - 1, 2 * window[1] - 1];
  const read = (table: Tensor): Tensor => {
    const [all = 0, heads = 0] = table.shape;
    const side = Math.sqrt(all);
    if (all === rows * columns || !Number.isInteger(side) || side < Math.max(rows, columns)) return table;
    const data = new Float32Array(rows * columns * heads);
    for (let row = 0; row < rows; row++) {
      const from = (((side - rows) / 2 + row) * side + (side - columns) / 2) * heads;
      data.set(table.data.subarray(from, from + columns * heads), row * columns * heads);
    }
    return { shape: [rows * columns, heads], data };
  };
  return { ...sameWeight({ name }), read };
}

const renamings: readonly Renaming[] = [
  [/^patch_embed\.proj/, 'embeddings.patch_embeddings.projection'],
  [/^patch_embed/, 'embeddings'],
  [/^layers\.(\d+)\.downsample/, (_, stage) => `layers.${Number(stage) - 1}.downsample`],
  [/^layers/, 'encoder.layers'],
  [/\.norm1\./, '.layernorm_before.'],
  [/\.norm2\./, '.layernorm_after.'],
  [/\.attn\.qkv\./, ['.attn.query.', '.attn.key.', '.attn.value.']],
  [/\.attn\.proj\./, '.attention.output.dense.'],
  [/\.attn\./, '.attention.self.'],
  [/\.mlp\.fc1\./, '.intermediate.dense.'],
  [/\.mlp\.fc2\./, '.output.dense.'],
  [/^norm\./, 'layernorm.'],
  [/^(?!head\.fc\.)/, 'swin.'],
  [/^head\.fc\./, 'classifier.'],
];

/** transformers 5 renames the matrices of a block when it loads them, and PEFT looks for those names. */
const asLoaded = (module: string): string =>
  module
    .replace(/\.self\.(q|k|v)\w+$/, '.$1_proj')
    .replace('.attention.output.dense', '.attention.o_proj')
    .replace('.intermediate.dense', '.mlp.fc1')
    .replace('.output.dense', '.mlp.fc2');

const inTransformers: TransformersClass = {
  type: 'swin',
  className: 'Swin',
  prefix: 'swin.',
  config: z
    .object({
      num_channels: z.literal(3).default(3),
      patch_size: z.literal(4).default(4),
      embed_dim: count.default(96),
      depths: z.array(count).min(1).default([2, 2, 6, 2]),
      num_heads: z.array(count).default([3, 6, 12, 24]),
      window_size: count.default(7),
      mlp_ratio: z.literal(4).default(4),
      qkv_bias: z.literal(true).default(true),
      hidden_act: z.literal('gelu').default('gelu'),
      use_absolute_embeddings: z.literal(false).default(false),
      layer_norm_eps: z.literal(epsilon).default(epsilon),
    })
    .transform(({ embed_dim: width, depths, num_heads: heads, window_size: window }): TorchArchitecture => {
      const build = swinOf({ width, depths, heads, window, padsFirst: true });
      return (options) => ({ ...renamed(build(options), renamings), asLoaded });
    }),
  configsOf(graph) {
    const stages = stagesOf(graph, 'WindowAttention');
    const windows = new Set(stages.flatMap(({ layers }) => layers[0]?.config.window as Pair));
    const found = {
      embed_dim: stages[0]?.channels,
      depths: stages.map(({ layers }) => layers.length),
      num_heads: stages.map(({ layers }) => layers[0]?.config.heads),
      window_size: [...windows][0],
    };
    // transformers has the same window in every stage.
    return windows.size === 1 ? [found] : [];
  },
};

const sized = (width: number, thirdStageDepth: number, window: number): TorchArchitecture =>
  swinOf({
    width,
    depths: [2, 2, thirdStageDepth, 2],
    heads: [1, 2, 4, 8].map((factor) => (factor * width) / 32),
    window,
  });

export const swin: TorchFamily = {
  title: 'Swin',
  timm: {
    swin_tiny_patch4_window7_224: sized(96, 6, 7),
    swin_small_patch4_window7_224: sized(96, 18, 7),
    swin_base_patch4_window7_224: sized(128, 18, 7),
    swin_base_patch4_window12_384: sized(128, 18, 12),
    swin_large_patch4_window7_224: sized(192, 18, 7),
    swin_large_patch4_window12_384: sized(192, 18, 12),
  },
  transformers: [inTransformers],
};
