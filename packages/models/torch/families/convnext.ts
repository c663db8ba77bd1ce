// ConvNeXt (Liu et al., 2022) and ConvNeXt V2 (Woo et al., 2023), which replaces layer scale with global response
// normalization (GRN). Both normalize after pooling, so a new head is attached to a vector.

import { z } from 'zod';
import { count } from '../../transformers/config-fields.ts';
import type { TorchArchitecture, TorchFamily, TransformersClass } from '../torch-architecture.ts';
import { type TorchBuilder, torchBuilder } from '../torch-builder.ts';
import { sameWeight } from '../torch-weights.ts';
import { type Renaming, renamed, stagesOf } from '../transformers-names.ts';

interface Design {
  /** How many blocks and channels each stage has. */
  readonly depths: readonly number[];
  readonly widths: readonly number[];
  readonly version: 1 | 2;
  /** Set if the weight files store a block's MLP as 1x1 convolutions. */
  readonly isAllConvolutions?: boolean;
  /** Epsilon of the final normalization, if it differs from the others. */
  readonly lastEpsilon?: number;
}

const epsilon = 1e-6;

function convnextOf(design: Design): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    const norm = (x: string, name: string, module: string, normEpsilon = epsilon): string =>
      net.add('LayerNormalization', x, { epsilon: normEpsilon, name, module });
    const patches = (x: string, side: number, settings: object): string =>
      net.add('Conv2D', x, { kernel_size: [side, side], strides: [side, side], ...settings });
    let x = patches(net.input, 4, { filters: design.widths[0], name: 'stem_conv', module: 'stem.0' });
    x = norm(x, 'stem_norm', 'stem.1');
    for (const [stage, filters] of design.widths.entries()) {
      const [name, within] = [`stage${stage + 1}`, `stages.${stage}`];
      if (stage > 0) {
        x = norm(x, `${name}_down_norm`, `${within}.downsample.0`);
        x = patches(x, 2, { filters, name: `${name}_down_conv`, module: `${within}.downsample.1` });
      }
      for (let index = 0; index < (design.depths[stage] as number); index++) {
        x = addBlock(net, x, { design, name: `${name}_block${index + 1}`, within: `${within}.blocks.${index}` });
      }
    }
    const pooled = net.add('GlobalAveragePooling2D', x, { name: 'avg_pool' });
    return net.end(norm(pooled, 'norm', 'head.norm', design.lastEpsilon), 'head.fc');
  };
}

interface Block {
  readonly design: Design;
  readonly name: string;
  /** The block's timm module path, such as `stages.0.blocks.1`. */
  readonly within: string;
}

function addBlock(net: TorchBuilder, input: string, { design, name, within }: Block): string {
  const width = net.channelsOf(input);
  const add = (kind: string, x: string, [part, module]: readonly [string, string], settings: object = {}): string =>
    net.add(kind, x, { ...settings, name: `${name}_${part}`, module: `${within}.${module}` });
  const matrix = (x: string, n: 1 | 2, outputs: number, activation: string): string =>
    design.isAllConvolutions
      ? add('Conv2D', x, [`mlp${n}`, `mlp.fc${n}`], { filters: outputs, kernel_size: [1, 1], activation })
      : add('Dense', x, [`mlp${n}`, `mlp.fc${n}`], { units: outputs, activation });
  let x = add('DepthwiseConv2D', input, ['depthwise', 'conv_dw'], { kernel_size: [7, 7], padding: 'same' });
  x = matrix(add('LayerNormalization', x, ['norm', 'norm'], { epsilon }), 1, 4 * width, 'gelu');
  if (design.version === 2) x = add('ResponseNormalization', x, ['response', 'mlp.grn'], { epsilon });
  x = matrix(x, 2, width, 'linear');
  if (design.version === 1) {
    x = net.add('Scale', x, { name: `${name}_scale`, stored: { gamma: sameWeight({ name: `${within}.gamma` }) } });
  }
  return net.add('Add', [input, x], { name: `${name}_add` });
}

/** Variants by name: [depth of the third stage, depth of the other stages, width of the first stage]. */
const sizes = {
  atto: [6, 2, 40], femto: [6, 2, 48], pico: [6, 2, 64], nano: [8, 2, 80],
  tiny: [9, 3, 96], small: [27, 3, 96], base: [27, 3, 128], large: [27, 3, 192],
} as const; // biome-ignore format: a table

function series(stem: string, version: Design['version']): [string, TorchArchitecture][] {
  return Object.entries(sizes).map(([size, [third, others, width]]) => {
    const widths = [1, 2, 4, 8].map((factor) => factor * width);
    const depths = [others, others, third, others];
    return [`${stem}_${size}`, convnextOf({ depths, widths, version, isAllConvolutions: others === 2 })];
  });
}

function inTransformers(type: string, className: string, version: Design['version']): TransformersClass {
  const renamings: readonly Renaming[] = [
    [/^stem\.0/, 'embeddings.patch_embeddings'],
    [/^stem\.1/, 'embeddings.layernorm'],
    [/^stages/, 'encoder.stages'],
    [/\.downsample\./, '.downsampling_layer.'],
    [/\.blocks\./, '.layers.'],
    [/\.conv_dw\./, '.dwconv.'],
    [/^head\.norm\./, 'layernorm.'],
    [/\.norm\./, '.layernorm.'],
    [/\.mlp\.fc/, '.pwconv'],
    [/\.mlp\.grn\./, '.grn.', 4],
    [/\.gamma$/, '.layer_scale_parameter'],
    [/^(?!head\.fc\.)/, `${type}.`],
    [/^head\.fc\./, 'classifier.'],
  ];
  const config = z
    .object({
      num_channels: z.literal(3).default(3),
      patch_size: z.literal(4).default(4),
      hidden_sizes: z.array(count).length(4).default([96, 192, 384, 768]),
      depths: z.array(count).length(4).default([3, 3, 9, 3]),
      hidden_act: z.literal('gelu').default('gelu'),
      layer_norm_eps: z.number().positive().default(1e-12),
      layer_scale_init_value: z.number().positive().optional(),
    })
    .transform(({ depths, hidden_sizes: widths, layer_norm_eps: lastEpsilon }): TorchArchitecture => {
      const build = convnextOf({ depths, widths, version, lastEpsilon });
      return (options) => renamed(build(options), renamings);
    });
  const configsOf: TransformersClass['configsOf'] = (graph) => {
    const stages = stagesOf(graph, 'DepthwiseConv2D');
    const found = {
      hidden_sizes: stages.map(({ channels }) => channels),
      depths: stages.map(({ layers }) => layers.length),
      layer_norm_eps: graph.layers.findLast(({ kind }) => kind === 'LayerNormalization')?.config.epsilon,
    };
    return [found];
  };
  return { type, className, prefix: `${type}.`, config, configsOf };
}

export const convnext: TorchFamily = {
  title: 'ConvNeXt',
  timm: Object.fromEntries([...series('convnext', 1), ...series('convnextv2', 2)]),
  transformers: [inTransformers('convnext', 'ConvNext', 1), inTransformers('convnextv2', 'ConvNextV2', 2)],
};
