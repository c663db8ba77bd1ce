// ViT (Dosovitskiy et al., 2020), which treats image patches as tokens.

import type { Tensor } from '@thaw/common/model/graph.ts';
import { z } from 'zod';
import { count, encoderFacts, patchEncoder } from '../config-fields.ts';
import type { PictureFacts, PictureFamily } from '../family.ts';
import { nothing } from '../layouts.ts';
import { placesFor, withTokenAdded } from '../resize-places.ts';

const namesOf = ({ family }: PictureFacts): { readonly positions: string; readonly token: string } => {
  const embeddings = `${family.names.network}embeddings`;
  return { positions: `${embeddings}.position_embeddings`, token: `${embeddings}.cls_token` };
};

/** Renames the attention projections as transformers 5 does when it loads a ViT or a DINOv2. */
export const attentionAsLoaded = (name: string): string =>
  name
    .replace(/\.attention\.attention\.(q|k|v)\w+/, '.attention.$1_proj')
    .replace('.attention.output.dense', '.attention.o_proj');

export const vit: PictureFamily = {
  type: 'vit',
  title: 'ViT',
  className: 'ViT',
  config: z.object({ ...patchEncoder, intermediate_size: count.default(3072) }).transform((config) => {
    const { intermediate_size: inner, patch_size: patch, image_size: side } = config;
    return { ...encoderFacts(config, inner), patch, side };
  }),
  names: {
    network: 'vit.',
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
  fold(tensors, facts: PictureFacts, graph) {
    const names = namesOf(facts);
    const [places, token] = [tensors.get(names.positions), tensors.get(names.token)];
    const [, all = 0, width = 0] = places?.shape ?? [];
    if (!places || token?.data.length !== width || !Number.isInteger(Math.sqrt(all - 1))) return;
    const [rows = 0, columns = 0] = graph.layers.find(({ kind }) => kind === 'Conv2D')?.outputShape ?? [];
    const table = placesFor({ shape: [all, width], data: places.data }, [rows, columns], { tokens: 1, smooths: false });
    tensors.set(`${names.positions}.weight`, withTokenAdded(table, token));
  },
  unfold(tensors, facts: PictureFacts) {
    const names = namesOf(facts);
    const { shape, data } = tensors.get(`${names.positions}.weight`) as Tensor;
    tensors.delete(`${names.positions}.weight`);
    tensors.set(names.positions, { shape: [1, ...shape], data });
    tensors.set(names.token, nothing([1, 1, facts.width]));
  },
};
