// ResNet (He et al., 2015) as in torchvision, timm and transformers, with the stride in the 3x3 convolution, and its
// variants: Wide ResNet, ResNeXt (Xie et al., 2017), ResNet-D (He et al., 2018) and SE-ResNet. Layers are named as in
// Keras' ResNet50. The order of a layer's settings is part of the model's digest. The weight shapes also fit Keras'
// ResNet50, but that model differs in stride placement, padding and epsilon.

import { z } from 'zod';
import { roundedFilters, symmetricPad } from '../../builtin/layer-builder.ts';
import { count } from '../../transformers/config-fields.ts';
import { normalized, normalizedConvolution, squeezeExcite, stemPooling } from '../convolutions.ts';
import type { TorchArchitecture, TorchFamily } from '../torch-architecture.ts';
import { type TorchBuilder, torchBuilder } from '../torch-builder.ts';
import { type Renaming, renamed, stagesOf } from '../transformers-names.ts';

interface Design {
  /** How many blocks each stage has. */
  readonly depths: readonly number[];
  /** Set for basic blocks (two 3x3 convolutions) instead of bottleneck blocks. */
  readonly isBasic?: boolean;
  /** Output channels of the stem and of each stage, if not the defaults. */
  readonly widths?: { readonly stem: number; readonly stages: readonly number[] };
  /** Cardinality of the 3x3 convolution, and the group width in the first stage. */
  readonly groups?: readonly [count: number, width: number];
  /** Set for ResNet-D: a stem of three 3x3 convolutions, and average pooling in the downsampling shortcuts. */
  readonly isDeep?: true;
  /** Set if the blocks have squeeze-and-excitation (SE-ResNet). */
  readonly excites?: true;
}

function resnetOf(design: Design): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    let x = stemPooling(net, design.isDeep ? deepStem(net) : plainStem(net, design.widths?.stem ?? 64));
    for (const [stage, depth] of design.depths.entries()) {
      for (let index = 0; index < depth; index++) x = addBlock(net, x, { design, stage, index });
    }
    return net.end(x, 'fc');
  };
}

function plainStem(net: TorchBuilder, filters: number): string {
  const padded = net.add('ZeroPadding2D', net.input, { padding: symmetricPad([], 7), name: 'conv1_pad' });
  const settings = { filters, kernel_size: [7, 7], strides: [2, 2], use_bias: false };
  const x = net.add('Conv2D', padded, { ...settings, name: 'conv1_conv', module: 'conv1' });
  return normalized(net, x, { name: 'conv1', norm: 'bn1', activation: 'relu' });
}

function deepStem(net: TorchBuilder): string {
  return [32, 32, 64].reduce((x, filters, i) => {
    const modules = { module: `conv1.${3 * i}`, norm: i === 2 ? 'bn1' : `conv1.${3 * i + 1}` };
    const settings = { filters, size: 3, stride: i === 0 ? 2 : 1, activation: 'relu' } as const;
    return normalizedConvolution(net, x, { name: `conv1_${i + 1}`, ...modules, ...settings });
  }, net.input);
}

interface Block {
  readonly design: Design;
  readonly stage: number;
  readonly index: number;
}

function addBlock(net: TorchBuilder, input: string, { design, stage, index }: Block): string {
  const { isBasic, isDeep, widths, groups: [groups, groupWidth] = [1, 64] } = design;
  const [name, within] = [`conv${stage + 2}_block${index + 1}`, `layer${stage + 1}.${index}`];
  const filters = widths?.stages[stage] ?? (isBasic ? 64 : 256) * 2 ** stage;
  const stride = stage > 0 && index === 0 ? 2 : 1;
  const strides = [stride, stride];
  const settings = (size: number, count: number): object =>
    isBasic
      ? { filters: count, use_bias: false, kernel_size: [size, size] }
      : { kernel_size: [size, size], filters: count, use_bias: false };
  /** Adds the block's n-th convolution; 0 is the shortcut. */
  const step = (x: string, n: number, config: object): string => {
    const shortcut = [0, 1].map((part) => `downsample.${part + Number(isDeep ?? false)}`);
    const [module, norm] = (n === 0 ? shortcut : [`conv${n}`, `bn${n}`]).map((part) => `${within}.${part}`);
    const convolved = net.add('Conv2D', x, { ...config, name: `${name}_${n}_conv`, module: module as string });
    const hasRelu = n > 0 && n < (isBasic ? 2 : 3);
    return normalized(net, convolved, {
      name: `${name}_${n}`,
      norm: norm as string,
      ...(hasRelu && { activation: 'relu' }),
    });
  };
  const padded = (x: string, n: number): string =>
    net.add('ZeroPadding2D', x, { padding: symmetricPad([], 3), name: `${name}_${n}_pad` });

  let shortcut = input;
  if (isDeep && stride > 1) {
    const means = net.add('AveragePooling2D', input, { pool_size: [2, 2], padding: 'same', name: `${name}_0_pool` });
    shortcut = step(means, 0, settings(1, filters));
  } else if (stride > 1 || net.channelsOf(input) !== filters)
    shortcut = step(input, 0, { ...settings(1, filters), strides });

  let x: string;
  if (isBasic) {
    x = step(padded(input, 1), 1, { ...settings(3, filters), strides });
    x = step(x, 2, { ...settings(3, filters), padding: 'same' });
  } else {
    const bottleneckWidth = Math.floor((filters / 4) * (groupWidth / 64)) * groups;
    x = padded(step(input, 1, settings(1, bottleneckWidth)), 2);
    x = step(
      step(x, 2, { ...settings(3, bottleneckWidth), strides, ...(groups > 1 && { groups }) }),
      3,
      settings(1, filters),
    );
  }
  if (design.excites) {
    const modules = [`${within}.se.fc1`, `${within}.se.fc2`] as const;
    x = squeezeExcite(net, x, { name, modules, filters: roundedFilters(filters / 16, 0) });
  }
  const sum = net.add('Add', [shortcut, x], { name: `${name}_add` });
  return net.add('Activation', sum, { activation: 'relu', name: `${name}_out` });
}

const [depths18, depths50, depths101, depths152] = [[2, 2, 2, 2], [3, 4, 6, 3], [3, 4, 23, 3], [3, 8, 36, 3]] as const; // biome-ignore format: a table

export const resnet18 = resnetOf({ depths: depths18, isBasic: true });
export const resnet50 = resnetOf({ depths: depths50 });

const inTransformers: readonly Renaming[] = [
  [/^fc\./, 'classifier.1.'],
  [/^(conv|bn)1\./, 'resnet.embedder.embedder.$1.'],
  [/^layer(\d+)\./, (_, stage) => `resnet.encoder.stages.${Number(stage) - 1}.layers.`],
  [/\.(conv|bn)(\d)\./, (_, kind, step) => `.layer.${Number(step) - 1}.${kind}.`],
  [/\.downsample\.(\d)\./, (_, step) => `.shortcut.${step === '0' ? 'conv' : 'bn'}.`],
  [/\.conv\./, '.convolution.'],
  [/\.bn\./, '.normalization.'],
];

export const resnetConfig = z
  .object({
    num_channels: z.literal(3).default(3),
    embedding_size: count.default(64),
    hidden_sizes: z.array(count).length(4).default([256, 512, 1024, 2048]),
    depths: z
      .array(count)
      .length(4)
      .default([...depths50]),
    layer_type: z.enum(['basic', 'bottleneck']).default('bottleneck'),
    hidden_act: z.literal('relu').default('relu'),
    downsample_in_first_stage: z.literal(false).default(false),
    downsample_in_bottleneck: z.literal(false).default(false),
  })
  .transform(({ depths, layer_type: type, embedding_size: stem, hidden_sizes: stages }): TorchArchitecture => {
    const build = resnetOf({ depths, isBasic: type === 'basic', widths: { stem, stages } });
    return (options) => renamed(build(options), inTransformers);
  });

export const resnet: TorchFamily = {
  title: 'ResNet',
  timm: {
    resnet18,
    resnet34: resnetOf({ depths: depths50, isBasic: true }),
    resnet26: resnetOf({ depths: depths18 }),
    resnet50,
    resnet101: resnetOf({ depths: depths101 }),
    resnet152: resnetOf({ depths: depths152 }),
    resnet18d: resnetOf({ depths: depths18, isBasic: true, isDeep: true }),
    resnet34d: resnetOf({ depths: depths50, isBasic: true, isDeep: true }),
    resnet26d: resnetOf({ depths: depths18, isDeep: true }),
    resnet50d: resnetOf({ depths: depths50, isDeep: true }),
    resnet101d: resnetOf({ depths: depths101, isDeep: true }),
    resnet152d: resnetOf({ depths: depths152, isDeep: true }),
    wide_resnet50_2: resnetOf({ depths: depths50, groups: [1, 128] }),
    wide_resnet101_2: resnetOf({ depths: depths101, groups: [1, 128] }),
    resnext50_32x4d: resnetOf({ depths: depths50, groups: [32, 4] }),
    resnext101_32x4d: resnetOf({ depths: depths101, groups: [32, 4] }),
    resnext101_32x8d: resnetOf({ depths: depths101, groups: [32, 8] }),
    resnext101_64x4d: resnetOf({ depths: depths101, groups: [64, 4] }),
    seresnet50: resnetOf({ depths: depths50, excites: true }),
    seresnext26d_32x4d: resnetOf({ depths: depths18, groups: [32, 4], isDeep: true, excites: true }),
    seresnext50_32x4d: resnetOf({ depths: depths50, groups: [32, 4], excites: true }),
  },
  transformers: [
    {
      type: 'resnet',
      className: 'ResNet',
      prefix: 'resnet.',
      config: resnetConfig,
      configsOf(graph) {
        const stages = stagesOf(graph, 'Add');
        return ['basic', 'bottleneck'].map((type) => ({
          layer_type: type,
          embedding_size: stagesOf(graph, 'Conv2D')[0]?.channels,
          hidden_sizes: stages.map(({ channels }) => channels),
          depths: stages.map(({ layers }) => layers.length),
        }));
      },
    },
  ],
};
