// The blocks of MobileNets and EfficientNets, which widen their input, filter it and narrow it again (Sandler et al.,
// 2018). Layers are called by stage and block, as Keras calls those of its EfficientNet: `block6a_…`.

import type { ActivationName } from '@thaw/common/layers/layer-config.ts';
import { roundedFilters } from '../builtin/network.ts';
import { type Convolution, excited, normalizedConvolution } from './convolutions.ts';
import type { TorchBuilder } from './torch-builder.ts';

/** Blocks of one kind in a row. Only the first block of a stage has the stride. */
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
  /** Set where the block has squeeze and excitation. */
  readonly excites?: true;
  /** The block's activation, where it is not the network's. */
  readonly activation?: ActivationName;
  /** The kernel of a convolution by channel before a universal block widens. */
  readonly before?: number;
  /** Set where a plain block adds its input; the others always do where shapes allow it. */
  readonly adds?: true;
}

export interface Body {
  readonly stem: number;
  readonly stages: readonly (readonly Blocks[])[];
  readonly activation: ActivationName;
  readonly isOfTensorflow: boolean;
  /** Makes the network wider or narrower. */
  filtersFor(filters: number): number;
  /** Set for MobileNetV3, whose excitation is as wide as a quarter of the widened block, and has hard activations. */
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

interface Place {
  readonly body: Body;
  readonly stage: number;
  readonly index: number;
}

/** What a kind of block is made of. */
interface Parts extends BlockOptions {
  /** Adds a convolution with its normalisation, and with the block's activation unless it is linear. */
  step(x: string, part: string, modules: readonly [string, string], how: Step): string;
  excite(x: string): string;
  /** The kernel and the stride of the block. */
  readonly window: { readonly size: number; readonly stride: number };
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
  /** One convolution widens and filters (Tan and Le, 2021). */
  fused(x: string, { step, window, wide, filters }: Parts) {
    const widened = step(x, 'expand', ['conv_exp', 'bn1'], { ...window, filters: wide });
    return step(widened, 'project', ['conv_pwl', 'bn2'], { filters, isLinear: true });
  },
  /** It may filter before it widens, after that, or both (Qin et al., 2024). */
  universal(x: string, { step, window, wide, filters, before = 0 }: Parts) {
    const modules = (name: string) => [`${name}.conv`, `${name}.bn`] as const;
    const begun = before > 0 ? step(x, 'start', modules('dw_start'), { size: before, isLinear: true }) : x;
    const widened = step(begun, 'expand', modules('pw_exp'), { filters: wide });
    const filtered = window.size > 0 ? step(widened, 'depthwise', modules('dw_mid'), window) : widened;
    return step(filtered, 'project', modules('pw_proj'), { filters, isLinear: true });
  },
};

function addBlock(net: TorchBuilder, input: string, { body, stage, index }: Place, blocks: Blocks): string {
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
    if (!excitesHard) return excited(net, x, { ...named, filters: channels / 4, activation, gate: 'sigmoid' });
    const quarter = roundedFilters(net.channelsOf(x) / 4);
    return excited(net, x, { ...named, filters: quarter, activation: 'relu', gate: 'hard_sigmoid6' });
  };
  const wide = roundedFilters(channels * expansion);
  const x = blockKinds[kind](input, { ...options, step, excite, window: { size, stride }, wide, filters });
  return adds && stride === 1 && channels === filters ? net.add('Add', [input, x], { name: `${name}_add` }) : x;
}
