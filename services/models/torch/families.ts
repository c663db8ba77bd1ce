// The only list of the families of networks for pictures that timm has, some of which transformers has too. A new one
// takes a file in families/ and a line here. test/parity/torch/timm_networks.py records what timm has under each name.

import { convnext } from './families/convnext.ts';
import { densenet } from './families/densenet.ts';
import { efficientnet } from './families/efficientnet.ts';
import { mobilenet } from './families/mobilenet.ts';
import { regnet } from './families/regnet.ts';
import { resnet } from './families/resnet.ts';
import { swin } from './families/swin.ts';
import { vgg } from './families/vgg.ts';
import { siglip, vit } from './families/vit.ts';
import type { TorchFamily, TorchNetwork, TransformersClass } from './torch-network.ts';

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

/** The networks by the names of timm's architectures. */
export const timmNetworks: ReadonlyMap<string, TorchNetwork> = new Map(
  torchFamilies.flatMap(({ timm }) => Object.entries(timm)),
);

export const transformersClasses: readonly TransformersClass[] = torchFamilies.flatMap(
  ({ transformers = [] }) => transformers,
);
