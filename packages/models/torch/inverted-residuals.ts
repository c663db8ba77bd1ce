// The inverted residual blocks of MobileNet and EfficientNet: expand, depthwise convolution, project (Sandler et al.,
// 2018). Layers are named by stage and block, as in Keras' EfficientNet: `block6a_…`.

import type { ActivationName } from '@thaw/graph/layers/layer-config.ts';
import { roundedFilters } from '../builtin/layer-builder.ts';
import { type Convolution, normalizedConvolution, squeezeExcite } from './convolutions.ts';
import type { TorchBuilder } from './torch-builder.ts';

/** Consecutive blocks of one kind. Only the first block of a stage is strided. */
export type Blocks = readonly [
  kind: keyof typeof blockKinds,
  repeats: number,
  kernel: number,
  stride: number,
  expansion: number,
  filters: number,
  options?: BlockOptions,
];

interface BlockOptions {
  /** Set if the block has squeeze-and-excitation. */
  readonly excites?: true;
  /** The block's activation, if it differs from the model's. */
  readonly activation?: ActivationName;
  /** Kernel size of the depthwise convolution before a universal block's expansion. */
  readonly before?: number;
  /** Set if a plain block has a skip connection. Other blocks have one whenever the shapes allow it. */
  readonly adds?: true;
}

/** A model's stem and blocks, without the head. */
export interface Body {
  /** Number of filters in the first convolution. */
  readonly stem: number;
  readonly stages: readonly (readonly Blocks[])[];
  readonly activation: ActivationName;
  /** Whether the weights were ported from TensorFlow, which changes the padding and epsilon. */
  readonly isOfTensorflow: boolean;
  /** Applies the width multiplier. */
  filtersFor(filters: number): number;
  /** Set for MobileNetV3, whose squeeze-and-excitation has a quarter of the expanded width and a hard sigmoid gate. */
  readonly excitesHard?: true;
}

/** Adds the stem and all blocks. Returns the path of the last layer. */
export function addBody(net: TorchBuilder, body: Body): string {
  const { stem, stages, activation, isOfTensorflow } = body;
  const first = { name: 'stem', module: 'conv_stem', norm: 'bn1', filters: stem, size: 3, stride: 2 };
  let x = normalizedConvolution(net, net.input, { ...first, activation, isOfTensorflow });
  for (const [stage, rows] of stages.entries()) {
    const blocks = rows.flatMap((row) => Array<Blocks>(row[1]).fill(row));
    for (const [index, blocksOfRow] of blocks.entries()) x = addBlock(net, x, { body, stage, index }, blocksOfRow);
  }
  return x;
}

interface BlockPosition {
  readonly body: Body;
  readonly stage: number;
  readonly index: number;
}

/** The building blocks available to each block kind. */
interface Parts extends BlockOptions {
  /** Adds a convolution with its normalization, and with the block's activation unless it is linear. */
  step(x: string, part: string, modules: readonly [string, string], how: Step): string;
  /** Adds squeeze-and-excitation if the block has it. */
  excite(x: string): string;
  /** The kernel and the stride of the block. */
  readonly window: { readonly size: number; readonly stride: number };
  /** Number of channels after the expansion. */
  readonly wide: number;
  readonly filters: number;
}

type Step = Pick<Convolution, 'filters' | 'size' | 'stride'> & { readonly isLinear?: true };

const blockKinds = {
  plain: (x: string, { step, window, filters }: Parts) => step(x, 'project', ['conv', 'bn1'], { ...window, filters }),
  separable(x: string, { step, excite, window, filters }: Parts) {
    const filtered = step(x, 'depthwise', ['conv_dw', 'bn1'], window);
    return step(excite(filtered), 'project', ['conv_pw', 'bn2'], { filters, isLinear: true });
  },
  inverted(x: string, { step, excite, window, wide, filters }: Parts) {
    const widened = step(x, 'expand', ['conv_pw', 'bn1'], { filters: wide });
    const filtered = step(widened, 'depthwise', ['conv_dw', 'bn2'], window);
    return step(excite(filtered), 'project', ['conv_pwl', 'bn3'], { filters, isLinear: true });
  },
  /** Fused-MBConv: one convolution replaces the expansion and the depthwise convolution (Tan and Le, 2021). */
  fused(x: string, { step, window, wide, filters }: Parts) {
    const widened = step(x, 'expand', ['conv_exp', 'bn1'], { ...window, filters: wide });
    return step(widened, 'project', ['conv_pwl', 'bn2'], { filters, isLinear: true });
  },
  /** Universal inverted bottleneck: optional depthwise convolutions before and after expansion (Qin et al., 2024). */
  universal(x: string, { step, window, wide, filters, before = 0 }: Parts) {
    const modules = (name: string) => [`${name}.conv`, `${name}.bn`] as const;
    const begun = before > 0 ? step(x, 'start', modules('dw_start'), { size: before, isLinear: true }) : x;
    const widened = step(begun, 'expand', modules('pw_exp'), { filters: wide });
    const filtered = window.size > 0 ? step(widened, 'depthwise', modules('dw_mid'), window) : widened;
    return step(filtered, 'project', modules('pw_proj'), { filters, isLinear: true });
  },
};

function addBlock(net: TorchBuilder, input: string, { body, stage, index }: BlockPosition, blocks: Blocks): string {
  const [kind, , size, firstStride, expansion, given, options = {}] = blocks;
  const { isOfTensorflow, excitesHard } = body;
  const { activation = body.activation, excites, adds = kind !== 'plain' } = options;
  const name = `block${stage + 1}${String.fromCharCode(97 + index)}`;
  const within = (module: string): string => `blocks.${stage}.${index}.${module}`;
  const [channels, filters, stride] = [net.channelsOf(input), body.filtersFor(given), index === 0 ? firstStride : 1];
  const step: Parts['step'] = (x, part, [module, norm], { isLinear, ...how }) => {
    const names = { name: `${name}_${part}`, module: within(module), norm: within(norm) };
    return normalizedConvolution(net, x, { ...names, ...how, ...(!isLinear && { activation }), isOfTensorflow });
  };
  const excite = (x: string): string => {
    if (!excites) return x;
    const named = { name, modules: [within('se.conv_reduce'), within('se.conv_expand')] as const };
    if (!excitesHard) return squeezeExcite(net, x, { ...named, filters: channels / 4, activation, gate: 'sigmoid' });
    const quarter = roundedFilters(net.channelsOf(x) / 4);
    return squeezeExcite(net, x, { ...named, filters: quarter, activation: 'relu', gate: 'hard_sigmoid6' });
  };
  const wide = roundedFilters(channels * expansion);
  const x = blockKinds[kind](input, { ...options, step, excite, window: { size, stride }, wide, filters });
  return adds && stride === 1 && channels === filters ? net.add('Add', [input, x], { name: `${name}_add` }) : x;
}
