// Registry of the image model families that are built with TorchBuilder: timm's architectures, and the transformers
// classes for some of them. All other transformers models are registered in ../transformers/families.ts. To add a
// family, add a file in families/ and a line here. test/parity/torch/timm_models.py records timm's reference for each
// name.

import { convnext } from './families/convnext.ts';
import { densenet } from './families/densenet.ts';
import { efficientnet } from './families/efficientnet.ts';
import { mobilenet } from './families/mobilenet.ts';
import { regnet } from './families/regnet.ts';
import { resnet } from './families/resnet.ts';
import { swin } from './families/swin.ts';
import { vgg } from './families/vgg.ts';
import { siglip, vit } from './families/vit.ts';
import type { TorchArchitecture, TorchFamily, TransformersClass } from './torch-architecture.ts';

export const torchFamilies: readonly TorchFamily[] = [
  resnet,
  mobilenet,
  efficientnet,
  convnext,
  regnet,
  densenet,
  vgg,
  vit,
  siglip,
  swin,
];

/** Architectures by timm name. */
export const timmArchitectures: ReadonlyMap<string, TorchArchitecture> = new Map(
  torchFamilies.flatMap(({ timm }) => Object.entries(timm)),
);

export const transformersClasses: readonly TransformersClass[] = torchFamilies.flatMap(
  ({ transformers = [] }) => transformers,
);
