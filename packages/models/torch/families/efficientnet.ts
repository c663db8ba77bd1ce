// EfficientNet (Tan and Le, 2019), EfficientNetV2 (Tan and Le, 2021), and MnasNet (Tan et al., 2019), from which
// EfficientNet derives. Names that start with `tf_` have the authors' TensorFlow weights.

import type { ActivationName } from '@thaw/graph/layers/layer-config.ts';
import { roundedFilters } from '../../builtin/layer-builder.ts';
import { normalizedConvolution } from '../convolutions.ts';
import { addBody, type Blocks } from '../inverted-residuals.ts';
import type { TorchArchitecture, TorchFamily } from '../torch-architecture.ts';
import { torchBuilder } from '../torch-builder.ts';
import { efficientnetB0 } from './keras-names.ts';

interface Design {
  /** Number of filters in the first convolution. */
  readonly stem: number;
  /** A row for each stage. */
  readonly stages: readonly Blocks[];
  /** How many filters the last convolution has. */
  readonly top: number;
  readonly activation?: ActivationName;
  /** Set if filter counts round to the nearest multiple of 8 even when that removes more than 10%. */
  readonly roundsFreely?: true;
}

const [excites, adds] = [{ excites: true }, { adds: true }] as const;

/** `first` is EfficientNet V1, and `base` to `large` are V2. `smallOfTimm` is timm's efficientnetv2_rw_s. */
// biome-ignore format: tables
const designs = {
  first: { stem: 32, top: 1280, stages: [
    ['separable', 1, 3, 1, 1, 16, excites], ['inverted', 2, 3, 2, 6, 24, excites], ['inverted', 2, 5, 2, 6, 40, excites],
    ['inverted', 3, 3, 2, 6, 80, excites], ['inverted', 3, 5, 1, 6, 112, excites], ['inverted', 4, 5, 2, 6, 192, excites],
    ['inverted', 1, 3, 1, 6, 320, excites],
  ] },
  base: { stem: 32, top: 1280, roundsFreely: true, stages: [
    ['plain', 1, 3, 1, 1, 16, adds], ['fused', 2, 3, 2, 4, 32], ['fused', 2, 3, 2, 4, 48],
    ['inverted', 3, 3, 2, 4, 96, excites], ['inverted', 5, 3, 1, 6, 112, excites], ['inverted', 8, 3, 2, 6, 192, excites],
  ] },
  small: { stem: 24, top: 1280, stages: [
    ['plain', 2, 3, 1, 1, 24, adds], ['fused', 4, 3, 2, 4, 48], ['fused', 4, 3, 2, 4, 64],
    ['inverted', 6, 3, 2, 4, 128, excites], ['inverted', 9, 3, 1, 6, 160, excites], ['inverted', 15, 3, 2, 6, 256, excites],
  ] },
  smallOfTimm: { stem: 24, top: 1792, stages: [
    ['fused', 2, 3, 1, 1, 24], ['fused', 4, 3, 2, 4, 48], ['fused', 4, 3, 2, 4, 64],
    ['inverted', 6, 3, 2, 4, 128, excites], ['inverted', 9, 3, 1, 6, 160, excites], ['inverted', 15, 3, 2, 6, 272, excites],
  ] },
  medium: { stem: 24, top: 1280, stages: [
    ['plain', 3, 3, 1, 1, 24, adds], ['fused', 5, 3, 2, 4, 48], ['fused', 5, 3, 2, 4, 80],
    ['inverted', 7, 3, 2, 4, 160, excites], ['inverted', 14, 3, 1, 6, 176, excites], ['inverted', 18, 3, 2, 6, 304, excites],
    ['inverted', 5, 3, 1, 6, 512, excites],
  ] },
  large: { stem: 32, top: 1280, stages: [
    ['plain', 4, 3, 1, 1, 32, adds], ['fused', 7, 3, 2, 4, 64], ['fused', 7, 3, 2, 4, 96],
    ['inverted', 10, 3, 2, 4, 192, excites], ['inverted', 19, 3, 1, 6, 224, excites], ['inverted', 25, 3, 2, 6, 384, excites],
    ['inverted', 7, 3, 1, 6, 640, excites],
  ] },
  mnasnet: { stem: 32, top: 1280, activation: 'relu', stages: [
    ['separable', 1, 3, 1, 1, 16], ['inverted', 3, 3, 2, 3, 24], ['inverted', 3, 5, 2, 3, 40], ['inverted', 3, 5, 2, 6, 80],
    ['inverted', 2, 3, 1, 6, 96], ['inverted', 4, 5, 2, 6, 192], ['inverted', 1, 3, 1, 6, 320],
  ] },
} as const satisfies Readonly<Record<string, Design>>;

/** Width and depth multipliers. */
type Scaling = readonly [width: number, depth: number];

/** The scalings of B0 to B7. */
const scalings: readonly Scaling[] = [[1, 1], [1, 1.1], [1.1, 1.2], [1.2, 1.4], [1.4, 1.8], [1.6, 2.2], [1.8, 2.6], [2, 3.1]]; // biome-ignore format: a table

function scaled(design: Design, isOfTensorflow: boolean, [width, depth]: Scaling = [1, 1]): TorchArchitecture {
  const { activation = 'swish', roundsFreely } = design;
  const filtersFor = (filters: number): number => roundedFilters(filters * width, roundsFreely ? 0 : undefined);
  const stages = design.stages.map(([kind, repeats, ...rest]): [Blocks] => [
    [kind, Math.ceil(repeats * depth), ...rest],
  ]);
  return (options) => {
    const net = torchBuilder(options);
    const x = addBody(net, { stem: filtersFor(design.stem), stages, activation, isOfTensorflow, filtersFor });
    const top = { name: 'top', module: 'conv_head', norm: 'bn2', filters: filtersFor(design.top) };
    return net.end(normalizedConvolution(net, x, { ...top, activation, isOfTensorflow }), 'classifier');
  };
}

/** B0 up to B`last`, under names that begin with `stem`. */
function series(stem: string, design: Design, last: number): Record<string, TorchArchitecture> {
  const named = scalings.map((scaling, b) => [`${stem}_b${b}`, scaled(design, stem.startsWith('tf_'), scaling)]);
  return Object.fromEntries(named.slice(0, last + 1));
}

export const efficientnet: TorchFamily = {
  title: 'EfficientNet',
  timm: {
    ...series('efficientnet', designs.first, 5),
    efficientnet_b0: efficientnetB0,
    ...series('tf_efficientnet', designs.first, 7),
    ...series('tf_efficientnetv2', designs.base, 3),
    tf_efficientnetv2_s: scaled(designs.small, true),
    tf_efficientnetv2_m: scaled(designs.medium, true),
    tf_efficientnetv2_l: scaled(designs.large, true),
    efficientnetv2_rw_t: scaled(designs.small, false, [0.8, 0.9]),
    efficientnetv2_rw_s: scaled(designs.smallOfTimm, false),
    mnasnet_100: scaled(designs.mnasnet, false),
  },
};
