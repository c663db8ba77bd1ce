// MobileNetV2 (Sandler et al., 2018), as in keras.applications.mobilenet_v2 at width 1.0, and as in timm at several
// widths and depths. timm pads symmetrically and uses an epsilon of 1e-5. Layer names are the same in both. Momentum
// only matters when batch normalization is trained.

import type { Graph } from '@thaw/graph/graph.ts';
import {
  type BuildOptions,
  correctPad,
  type LayerBuilder,
  layerBuilder,
  roundedFilters,
  symmetricPad,
} from './layer-builder.ts';

const relu6 = { max_value: 6, negative_slope: 0, threshold: 0 };
const pointwise = { kernel_size: [1, 1], use_bias: false };

/** Differences between the variants. */
interface Variant {
  /** Width multiplier: scales the number of filters. */
  readonly width: number;
  /** Depth multiplier: scales the number of blocks. */
  readonly depth: number;
  /** Whether the first and last layers keep their size in a deeper or wider variant. */
  readonly keepsEnds: boolean;
  readonly normalization: object;
  /** Zero padding before a stride-2 convolution. */
  readonly pad: typeof correctPad;
}

const keras: Variant = {
  width: 1,
  depth: 1,
  keepsEnds: false,
  normalization: { axis: -1, epsilon: 1e-3, momentum: 0.999 },
  pad: correctPad,
};
const torch: Variant = { ...keras, normalization: { axis: -1, epsilon: 1e-5, momentum: 0.9 }, pad: symmetricPad };

/** Variants with pretrained timm weights, by timm name. */
export const timmMobilenets = {
  mobilenetv2_050: { ...torch, width: 0.5 },
  mobilenetv2_100: torch,
  mobilenetv2_110d: { ...torch, width: 1.1, depth: 1.2, keepsEnds: true },
  mobilenetv2_120d: { ...torch, width: 1.2, depth: 1.4, keepsEnds: true },
  mobilenetv2_140: { ...torch, width: 1.4 },
} as const satisfies Readonly<Record<string, Variant>>;

interface Stage {
  readonly repeats: number;
  readonly filters: number;
  /** Stride of the stage's first block. */
  readonly stride: number;
}

const stages: readonly Stage[] = [
  { repeats: 1, filters: 16, stride: 1 },
  { repeats: 2, filters: 24, stride: 2 },
  { repeats: 3, filters: 32, stride: 2 },
  { repeats: 4, filters: 64, stride: 2 },
  { repeats: 3, filters: 96, stride: 1 },
  { repeats: 3, filters: 160, stride: 2 },
  { repeats: 1, filters: 320, stride: 1 },
];

/** How many blocks each stage has. */
export function mobilenetDepths({ depth, keepsEnds }: Pick<Variant, 'depth' | 'keepsEnds'>): number[] {
  const isEnd = (i: number): boolean => i === 0 || i === stages.length - 1;
  return stages.map(({ repeats }, i) => (keepsEnds && isEnd(i) ? repeats : Math.ceil(repeats * depth)));
}

export function mobilenetV2(options: BuildOptions): Graph {
  const net = layerBuilder(options);
  const stem = { filters: 32, kernel_size: [3, 3], strides: [2, 2], padding: 'same', use_bias: false };
  return build(net, net.add('Conv2D', net.input, { ...stem, name: 'Conv1' }), { ...options, variant: keras });
}

export function timmMobilenetV2(variant: Variant, options: BuildOptions): Graph {
  const net = layerBuilder(options);
  const filters = variant.keepsEnds ? 32 : roundedFilters(32 * variant.width);
  const padded = net.add('ZeroPadding2D', net.input, { padding: symmetricPad([], 3), name: 'Conv1_pad' });
  const stem = { filters, kernel_size: [3, 3], strides: [2, 2], use_bias: false };
  return build(net, net.add('Conv2D', padded, { ...stem, name: 'Conv1' }), { ...options, variant });
}

function build(
  net: LayerBuilder,
  stem: string,
  { variant, classes }: BuildOptions & { readonly variant: Variant },
): Graph {
  const { width, normalization, keepsEnds } = variant;
  let x = net.add('BatchNormalization', stem, { ...normalization, name: 'bn_Conv1' });
  x = net.add('ReLU', x, { ...relu6, name: 'Conv1_relu' });
  const depths = mobilenetDepths(variant);
  const blocks = stages.flatMap(({ filters, stride }, stage) =>
    Array.from({ length: depths[stage] as number }, (_, i) => ({ filters, stride: i === 0 ? stride : 1 })),
  );
  for (const [index, { filters, stride }] of blocks.entries()) {
    x = invertedResidual(net, x, { index, filters: roundedFilters(filters * width), stride, variant });
  }
  const last = keepsEnds ? 1280 : Math.max(1280, roundedFilters(1280 * width));
  x = net.add('Conv2D', x, { ...pointwise, filters: last, name: 'Conv_1' });
  x = net.add('BatchNormalization', x, { ...normalization, name: 'Conv_1_bn' });
  x = net.add('ReLU', x, { ...relu6, name: 'out_relu' });
  if (classes !== undefined) {
    x = net.add('GlobalAveragePooling2D', x);
    x = net.add('Dense', x, { units: classes, activation: 'softmax', name: 'predictions' });
  }
  return net.graph(x);
}

interface InvertedResidual {
  readonly index: number;
  readonly filters: number;
  readonly stride: number;
  readonly variant: Variant;
}

function invertedResidual(net: LayerBuilder, input: string, block: InvertedResidual): string {
  const { index, filters, stride, variant } = block;
  const channels = net.shapeOf(input).at(-1) as number;
  const prefix = index === 0 ? 'expanded_conv' : `block_${index}`;
  const normalized = (x: string, part: string): string =>
    net.add('BatchNormalization', x, { ...variant.normalization, name: `${prefix}_${part}_BN` });
  const relu = (x: string, part: string): string => net.add('ReLU', x, { ...relu6, name: `${prefix}_${part}_relu` });
  let x = input;
  if (index > 0) {
    x = net.add('Conv2D', x, { ...pointwise, padding: 'same', filters: 6 * channels, name: `${prefix}_expand` });
    x = relu(normalized(x, 'expand'), 'expand');
  }
  if (stride === 2) x = net.add('ZeroPadding2D', x, { padding: variant.pad(net.shapeOf(x), 3), name: `${prefix}_pad` });
  const depthwise = { kernel_size: [3, 3], strides: [stride, stride], use_bias: false };
  const padding = stride === 1 ? 'same' : 'valid';
  x = net.add('DepthwiseConv2D', x, { ...depthwise, padding, name: `${prefix}_depthwise` });
  x = relu(normalized(x, 'depthwise'), 'depthwise');
  x = net.add('Conv2D', x, { ...pointwise, padding: 'same', filters, name: `${prefix}_project` });
  x = normalized(x, 'project');
  return channels === filters && stride === 1 ? net.add('Add', [input, x], { name: `${prefix}_add` }) : x;
}
