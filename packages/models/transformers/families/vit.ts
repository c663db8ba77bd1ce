// ViT (Dosovitskiy et al., 2020), which treats image patches as tokens.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { z } from 'zod';
import { count, encoderFacts, patchEncoder } from '../config-fields.ts';
import type { ImageFacts, ImageFamily } from '../family.ts';
import { negativeZeros } from '../layouts.ts';
import { resizePositionEmbeddings, withClassToken } from '../position-embeddings.ts';

const namesOf = ({ family }: ImageFacts): { readonly positions: string; readonly token: string } => {
  const embeddings = `${family.names.backbone}embeddings`;
  return { positions: `${embeddings}.position_embeddings`, token: `${embeddings}.cls_token` };
};

/** Renames the attention projections as transformers 5 does when it loads a ViT or a DINOv2. */
export const attentionAsLoaded = (name: string): string =>
  name
    .replace(/\.attention\.attention\.(q|k|v)\w+/, '.attention.$1_proj')
    .replace('.attention.output.dense', '.attention.o_proj');

export const vit: ImageFamily = {
  type: 'vit',
  title: 'ViT',
  className: 'ViT',
  config: z.object({ ...patchEncoder, intermediate_size: count.default(3072) }).transform((config) => {
    const { intermediate_size: inner, patch_size: patch, image_size: side } = config;
    return { ...encoderFacts(config, inner), patch, side };
  }),
  names: {
    backbone: 'vit.',
    block: 'encoder.layer.',
    modules: {
      patches: 'embeddings.patch_embeddings.projection', places: 'embeddings.position_embeddings', norm: 'layernorm',
      query: 'attention.attention.query', key: 'attention.attention.key', value: 'attention.attention.value',
      output: 'attention.output.dense', mlp1: 'intermediate.dense', mlp2: 'output.dense',
      norm1: 'layernorm_before', norm2: 'layernorm_after',
    }, // biome-ignore format: a table
    classifier: { predictions: 'classifier' },
  },
  asLoaded: (name) =>
    attentionAsLoaded(name)
      .replace('.encoder.layer.', '.layers.')
      .replace('.intermediate.dense', '.mlp.fc1')
      .replace('.output.dense', '.mlp.fc2'),

  features(add, normed) {
    return add('class_token', 'TakeToken', [normed]);
  },

  /** Resizes the position embeddings to the graph's patch grid, and folds the class token into the first one. */
  fold(tensors, facts: ImageFacts, graph) {
    const names = namesOf(facts);
    const [positions, token] = [tensors.get(names.positions), tensors.get(names.token)];
    const [, positionCount = 0, width = 0] = positions?.shape ?? [];
    if (!positions || token?.data.length !== width || !Number.isInteger(Math.sqrt(positionCount - 1))) return;
    const [rows = 0, columns = 0] = graph.layers.find(({ kind }) => kind === 'Conv2D')?.outputShape ?? [];
    const table = resizePositionEmbeddings({ shape: [positionCount, width], data: positions.data }, [rows, columns], {
      tokens: 1,
      antialias: false,
    });
    tensors.set(`${names.positions}.weight`, withClassToken(table, token));
  },
  unfold(tensors, facts: ImageFacts) {
    const names = namesOf(facts);
    const { shape, data } = tensors.get(`${names.positions}.weight`) as Tensor;
    tensors.delete(`${names.positions}.weight`);
    tensors.set(names.positions, { shape: [1, ...shape], data });
    tensors.set(names.token, negativeZeros([1, 1, facts.width]));
  },
};
