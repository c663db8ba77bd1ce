// DINOv2 (Oquab et al., 2023): a ViT with LayerScale after each branch. Its classifier reads the class token and the
// mean of the patches.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { z } from 'zod';
import { count, dropoutRate, encoderFacts, epsilon, patchEncoder } from '../config-fields.ts';
import type { ImageFacts, ImageFamily } from '../family.ts';
import { filled, negativeZeros } from '../layouts.ts';
import { attentionAsLoaded, vit } from './vit.ts';

/** For each LayerScale, the preceding module, into whose weights Thaw folds it. */
const scaledModules = { layer_scale1: 'attention.output.dense', layer_scale2: 'mlp.fc2' } as const;

export const dinov2: ImageFamily = {
  ...vit,
  type: 'dinov2',
  title: 'DINOv2',
  className: 'Dinov2',
  config: z
    .object({
      ...patchEncoder,
      mlp_ratio: count.default(4),
      layer_norm_eps: epsilon.default(1e-6),
      use_swiglu_ffn: z.literal(false).default(false),
      drop_path_rate: dropoutRate.default(0),
    })
    .transform((config) => {
      const { dropout, ...facts } = encoderFacts(config, config.mlp_ratio * config.hidden_size);
      const { attended: _attended, mixed: _mixed, ...kept } = dropout;
      const { patch_size: patch, image_size: side, drop_path_rate: branches } = config;
      return { ...facts, patch, side, dropout: { ...kept, branches } };
    }),
  names: {
    ...vit.names,
    backbone: 'dinov2.',
    modules: {
      ...vit.names.modules,
      norm1: 'norm1',
      norm2: 'norm2',
      mlp1: 'mlp.fc1',
      mlp2: scaledModules.layer_scale2,
    },
  },
  asLoaded: attentionAsLoaded,

  features(add, normed, [positions, width]) {
    const classToken = add('class_token', 'TakeToken', [normed]);
    const column = add('patches_normed', 'Reshape', [normed], { target_shape: [positions, 1, width] });
    const patches = add('patches_only', 'Cropping2D', [column], { cropping: [[1, 0], [0, 0]] }); // biome-ignore format: two pairs
    const mean = add('patches_mean', 'GlobalAveragePooling2D', [patches]);
    return add('features', 'Concatenate', [classToken, mean]);
  },

  fold(tensors, facts, graph) {
    vit.fold?.(tensors, facts, graph);
    for (const [name, factors] of tensors) {
      const [, block, scale] = /^(.*)\.(layer_scale[12])\.lambda1$/.exec(name) ?? [];
      if (block === undefined) continue;
      for (const part of ['weight', 'bias']) {
        const module = `${block}.${scaledModules[scale as keyof typeof scaledModules]}.${part}`;
        const tensor = tensors.get(module);
        if (tensor?.shape[0] === factors.data.length) tensors.set(module, scaleOutputs(tensor, factors.data));
      }
    }
  },
  unfold(tensors, facts: ImageFacts) {
    const { width, blocks, family } = facts;
    const { backbone, block } = family.names;
    vit.unfold?.(tensors, facts);
    tensors.set(`${backbone}embeddings.mask_token`, negativeZeros([1, width]));
    for (let index = 0; index < blocks; index++) {
      for (const scale of Object.keys(scaledModules)) {
        tensors.set(`${backbone}${block}${index}.${scale}.lambda1`, filled([width], 1));
      }
    }
  },
  moduleOf(name) {
    return Object.values(scaledModules).some((module) => name.endsWith(`.${module}`)) ? null : { name };
  },
};

/** Scales each output channel by a factor. The tensor is [out, in] or [out]. */
function scaleOutputs({ shape, data }: Tensor, factors: Float32Array): Tensor {
  const inputs = data.length / factors.length;
  return { shape, data: data.map((value, i) => value * (factors[Math.floor(i / inputs)] as number)) };
}
