// The `builtin:NAME` architectures, with their pixel normalization and the image size of their published weights.

import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { BuiltinName } from '@thaw/graph/builtin-models.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { type PixelNormalization, pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { resnet50 as torchResnet50 } from '../torch/families/resnet.ts';
import type { TorchArchitecture } from '../torch/torch-architecture.ts';
import { arePublished, efficientnetB0 } from './efficientnet-b0.ts';
import { inceptionV3 } from './inception-v3.ts';
import type { BuildOptions } from './layer-builder.ts';
import { mobilenetV2 } from './mobilenet-v2.ts';
import { resnet50 } from './resnet50.ts';
import { vgg16, vgg19 } from './vgg.ts';

export interface Architecture {
  /** Builds the graph for an image size (padding depends on whether a dimension is odd). Throws ModelInvalid. */
  readonly build: (options: BuildOptions & { readonly published?: boolean }) => Graph;
  readonly preprocessing: PixelNormalization;
  /** Image height and width that the published weights were trained at. */
  readonly size: number;
  /** Whether weights derive from Keras' ImageNet weights, which need a graph built with `published: true`. */
  readonly arePublished?: (weights: Weights) => boolean;
  /** The torchvision variant of the architecture, used for torchvision weights. */
  readonly torch?: TorchVariant;
}

export interface TorchVariant extends Pick<Architecture, 'preprocessing'> {
  readonly build: TorchArchitecture;
  /** Name of a tensor that identifies a weights file of this architecture. */
  readonly typical: string;
}

const { caffe, tf, torch } = pixelPresets;
/** Bytes without any scaling. */
const bytes: PixelNormalization = { channelOrder: 'rgb', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] };

export const architectures = {
  vgg16: { build: vgg16, preprocessing: caffe, size: 224 },
  vgg19: { build: vgg19, preprocessing: caffe, size: 224 },
  resnet50: {
    build: resnet50,
    preprocessing: caffe,
    size: 224,
    torch: { build: torchResnet50, preprocessing: torch, typical: 'layer1.0.conv3.weight' },
  },
  inceptionV3: { build: inceptionV3, preprocessing: tf, size: 299 },
  mobilenetV2: { build: mobilenetV2, preprocessing: tf, size: 224 },
  efficientnetB0: {
    build: efficientnetB0,
    preprocessing: bytes,
    size: 224,
    arePublished,
  },
} as const satisfies Readonly<Record<BuiltinName, Architecture>>;

/** Returns the architecture with this name, or undefined. */
export function architectureOf(name: string): Architecture | undefined {
  const known: Readonly<Record<string, Architecture>> = architectures;
  return Object.hasOwn(known, name) ? known[name] : undefined;
}
