// MobileNetV2 (Sandler et al., 2018), V3 (Howard et al., 2019) and V4 without attention (Qin et al., 2024). V3 and V4
// expand their features after pooling, so a new head is attached to a vector.

import { roundedFilters } from '../../builtin/layer-builder.ts';
import { normalizedConvolution } from '../convolutions.ts';
import { addBody, type Blocks, type Body } from '../inverted-residuals.ts';
import type { TorchArchitecture, TorchFamily } from '../torch-architecture.ts';
import { type TorchBuilder, torchBuilder } from '../torch-builder.ts';
import { mobilenetsV2 } from './keras-names.ts';

/** `top` is the number of filters in the convolution after pooling (timm's `conv_head`). */
type Design = Pick<Body, 'stem' | 'stages'> & { readonly top: number };

const relu = { activation: 'relu' } as const;
const excites = { excites: true } as const;
const reluWithSe = { ...relu, ...excites };

// biome-ignore format: tables, with a line for each stage
const v3 = {
  small: { stem: 16, top: 1024, stages: [
    [['separable', 1, 3, 2, 1, 16, reluWithSe]],
    [['inverted', 1, 3, 2, 4.5, 24, relu], ['inverted', 1, 3, 1, 3.67, 24, relu]],
    [['inverted', 1, 5, 2, 4, 40, excites], ['inverted', 2, 5, 1, 6, 40, excites]],
    [['inverted', 2, 5, 1, 3, 48, excites]],
    [['inverted', 3, 5, 2, 6, 96, excites]],
    [['plain', 1, 1, 1, 1, 576]],
  ] },
  large: { stem: 16, top: 1280, stages: [
    [['separable', 1, 3, 1, 1, 16, relu]],
    [['inverted', 1, 3, 2, 4, 24, relu], ['inverted', 1, 3, 1, 3, 24, relu]],
    [['inverted', 3, 5, 2, 3, 40, reluWithSe]],
    [['inverted', 1, 3, 2, 6, 80], ['inverted', 1, 3, 1, 2.5, 80], ['inverted', 2, 3, 1, 2.3, 80]],
    [['inverted', 2, 3, 1, 6, 112, excites]],
    [['inverted', 3, 5, 2, 6, 160, excites]],
    [['plain', 1, 1, 1, 1, 960]],
  ] },
} as const satisfies Readonly<Record<string, Design>>;

/** A stage of universal inverted bottlenecks. Rows are [repeats, kernel before expansion, kernel after, expansion]. */
function universal(filters: number, ...rows: readonly (readonly [number, number, number, number])[]): Blocks[] {
  return rows.map(([repeats, before, kernel, expansion]) => [
    'universal',
    repeats,
    kernel,
    2,
    expansion,
    filters,
    { before },
  ]);
}

// biome-ignore format: tables, with a line for each stage
const v4 = {
  small: { stem: 32, top: 1280, stages: [
    [['plain', 1, 3, 2, 1, 32], ['plain', 1, 1, 1, 1, 32]],
    [['plain', 1, 3, 2, 1, 96], ['plain', 1, 1, 1, 1, 64]],
    universal(96, [1, 5, 5, 3], [4, 0, 3, 2], [1, 3, 0, 4]),
    universal(128, [1, 3, 3, 6], [1, 5, 5, 4], [1, 0, 5, 4], [1, 0, 5, 3], [2, 0, 3, 4]),
    [['plain', 1, 1, 1, 1, 960]],
  ] },
  medium: { stem: 32, top: 1280, stages: [
    [['fused', 1, 3, 2, 4, 48]],
    universal(80, [1, 3, 5, 4], [1, 3, 3, 2]),
    universal(160, [1, 3, 5, 6], [2, 3, 3, 4], [1, 3, 5, 4], [1, 3, 3, 4], [1, 3, 0, 4], [1, 0, 0, 2], [1, 3, 0, 4]),
    universal(256, [1, 5, 5, 6], [1, 5, 5, 4], [2, 3, 5, 4], [1, 0, 0, 4], [1, 3, 0, 4], [1, 3, 5, 2], [1, 5, 5, 4], [2, 0, 0, 4], [1, 5, 0, 2]),
    [['plain', 1, 1, 1, 1, 960]],
  ] },
  large: { stem: 24, top: 1280, stages: [
    [['fused', 1, 3, 2, 4, 48]],
    universal(96, [1, 3, 5, 4], [1, 3, 3, 4]),
    universal(192, [1, 3, 5, 4], [3, 3, 3, 4], [1, 3, 5, 4], [5, 5, 3, 4], [1, 3, 0, 4]),
    universal(512, [4, 5, 5, 4], [1, 5, 0, 4], [1, 5, 3, 4], [2, 5, 0, 4], [1, 5, 3, 4], [1, 5, 5, 4], [3, 5, 0, 4]),
    [['plain', 1, 1, 1, 1, 960]],
  ] },
} as const satisfies Readonly<Record<string, Design>>;

function pooled(net: TorchBuilder, body: Body): string {
  return net.add('GlobalAveragePooling2D', addBody(net, body), { keepdims: true, name: 'top_pool' });
}

function mobilenetV3({ top, ...design }: Design, width: number, isOfTensorflow = false): TorchArchitecture {
  const activation = 'hard_swish';
  const filtersFor = (filters: number): number => roundedFilters(filters * width);
  return (options) => {
    const net = torchBuilder(options);
    const x = pooled(net, { ...design, activation, isOfTensorflow, filtersFor, excitesHard: true });
    const widening = { filters: top, kernel_size: [1, 1], activation, name: 'top_conv', module: 'conv_head' };
    return net.end(net.add('Flatten', net.add('Conv2D', x, widening), { name: 'features' }), 'classifier');
  };
}

function mobilenetV4({ top, ...design }: Design): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    const x = pooled(net, { ...design, ...relu, isOfTensorflow: false, filtersFor: (filters) => filters });
    const widening = { name: 'top', module: 'conv_head', norm: 'norm_head', filters: top, ...relu };
    return net.end(net.add('Flatten', normalizedConvolution(net, x, widening), { name: 'features' }), 'classifier');
  };
}

export const mobilenet: TorchFamily = {
  title: 'MobileNet',
  timm: {
    ...mobilenetsV2,
    mobilenetv3_small_050: mobilenetV3(v3.small, 0.5),
    mobilenetv3_small_075: mobilenetV3(v3.small, 0.75),
    mobilenetv3_small_100: mobilenetV3(v3.small, 1),
    mobilenetv3_large_100: mobilenetV3(v3.large, 1),
    tf_mobilenetv3_small_075: mobilenetV3(v3.small, 0.75, true),
    tf_mobilenetv3_small_100: mobilenetV3(v3.small, 1, true),
    tf_mobilenetv3_large_075: mobilenetV3(v3.large, 0.75, true),
    tf_mobilenetv3_large_100: mobilenetV3(v3.large, 1, true),
    mobilenetv4_conv_small: mobilenetV4(v4.small),
    mobilenetv4_conv_medium: mobilenetV4(v4.medium),
    mobilenetv4_conv_large: mobilenetV4(v4.large),
  },
};
