// The registry of timm and transformers model families. A family is listed only if a parity test verifies it against
// the original implementation (docs/adding-a-task.md).

import { convnext } from './torch/families/convnext.ts';
import { densenet } from './torch/families/densenet.ts';
import { efficientnet } from './torch/families/efficientnet.ts';
import { mobilenet } from './torch/families/mobilenet.ts';
import { regnet } from './torch/families/regnet.ts';
import { resnet } from './torch/families/resnet.ts';
import { swin } from './torch/families/swin.ts';
import { vgg } from './torch/families/vgg.ts';
import { siglip, vit } from './torch/families/vit.ts';
import type { TorchArchitecture, TorchFamily, TransformersClass } from './torch/torch-architecture.ts';
import { bert } from './transformers/families/bert.ts';
import { dinov2 } from './transformers/families/dinov2.ts';
import { distilbert } from './transformers/families/distilbert.ts';
import { gemma, gemma2, gemma3 } from './transformers/families/gemma.ts';
import { gpt2 } from './transformers/families/gpt2.ts';
import { llama } from './transformers/families/llama.ts';
import { mistral } from './transformers/families/mistral.ts';
import { qwen2 } from './transformers/families/qwen2.ts';
import { qwen3 } from './transformers/families/qwen3.ts';
import { roberta } from './transformers/families/roberta.ts';
import { videomae } from './transformers/families/videomae.ts';
import { vit as transformersVit } from './transformers/families/vit.ts';
import { vjepa2 } from './transformers/families/vjepa2.ts';
import { xclip } from './transformers/families/xclip.ts';
import { xlmRoberta } from './transformers/families/xlm-roberta.ts';
import type { Family } from './transformers/family.ts';

export const modelFamilies: readonly (TorchFamily | Family)[] = [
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
  llama,
  mistral,
  qwen2,
  qwen3,
  gemma,
  gemma2,
  gemma3,
  gpt2,
  bert,
  distilbert,
  roberta,
  xlmRoberta,
  transformersVit,
  dinov2,
  vjepa2,
  videomae,
  xclip,
];

/** Image families that are built layer by layer: timm's, and the transformers classes for some of them. */
export const torchFamilies = modelFamilies.filter((family) => 'timm' in family);

/** Families that are built from the transformer blocks that a config.json describes. */
export const transformerFamilies = modelFamilies.filter((family) => 'config' in family);

/** Architectures by timm name. */
export const timmArchitectures: ReadonlyMap<string, TorchArchitecture> = new Map(
  torchFamilies.flatMap(({ timm }) => Object.entries(timm)),
);

export const transformersClasses: readonly TransformersClass[] = torchFamilies.flatMap(
  ({ transformers = [] }) => transformers,
);
